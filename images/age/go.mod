// The version of age that the backup image ships. hack/age.sh reads it, and Dependabot updates it.
module muster/age

go 1.27.0

require filippo.io/age v1.4.0

require (
	filippo.io/hpke v0.4.0 // indirect
	golang.org/x/crypto v0.55.0 // indirect
	golang.org/x/sys v0.47.0 // indirect
)
