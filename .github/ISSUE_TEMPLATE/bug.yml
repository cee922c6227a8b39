name: Bug report
description: Something does not work as the documents say
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        A vulnerability is not reported here: SECURITY.md has the private way.
        `kubectl muster why NAME` may know the cause, and docs/troubleshooting/failure-modes.md what to do.
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
      description: With the steps that lead there, if you know them.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: |
        Run `kubectl muster report NAME`, and drop the archive here. It has the objects, the Events and the logs.
        Secrets are taken out, but etcd's log can name keys: look into it before you publish it.
        Without the plugin: `kubectl get etcdcluster.etcd.etcd.io NAME -o yaml`, and the logs of the containers `agent` and `etcd`.
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: Muster's release or commit, the version of Kubernetes, and where it runs. The report has etcd's.
      placeholder: |
        Muster 0.9.0
        Kubernetes 1.35, kind on a laptop
    validations:
      required: true
