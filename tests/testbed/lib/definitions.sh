# shellcheck shell=bash
# CRDs for the services whose programs come without theirs.

# open_definition GROUP/VERSION KIND PLURAL [SUBRESOURCES]: prints a CRD that keeps unknown fields
open_definition() {
	cat <<-YAML
		---
		apiVersion: apiextensions.k8s.io/v1
		kind: CustomResourceDefinition
		metadata: {name: $3.${1%/*}}
		spec:
		  group: ${1%/*}
		  names: {kind: $2, plural: $3}
		  scope: Namespaced
		  versions:
		    - name: ${1#*/}
		      served: true
		      storage: true
		      subresources: {${4:-}}
		      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
	YAML
}
