//go:build tools

package workflows

import _ "github.com/rhysd/actionlint/cmd/actionlint"
