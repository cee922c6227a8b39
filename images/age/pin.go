// Package age makes age a direct dependency, which is the only kind that Dependabot updates.
package age

import _ "filippo.io/age"
