// The version of age that the backup image ships. hack/age.sh reads it, and Dependabot updates it.
module muster/age

go 1.26

require filippo.io/age v1.3.2

require (
	filippo.io/hpke v0.4.0 // indirect
	golang.org/x/crypto v0.55.0 // indirect
	golang.org/x/sys v0.47.0 // indirect
)
