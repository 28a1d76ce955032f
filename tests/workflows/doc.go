// Package workflows pins the version of actionlint that checks .github/workflows.
package workflows
