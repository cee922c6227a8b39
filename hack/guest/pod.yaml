# The pod that runs the scenarios. e2e.sh adds its image and arguments.
apiVersion: v1
kind: Pod
metadata:
  name: scenarios
spec:
  serviceAccountName: scenarios
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  nodeSelector: {kubernetes.io/os: linux}
  securityContext:
    runAsNonRoot: true
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: e2e
      workingDir: /tmp
      resources:
        requests: {cpu: 200m, memory: 256Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts: [{name: tmp, mountPath: /tmp}]
  volumes: [{name: tmp, emptyDir: {}}]
