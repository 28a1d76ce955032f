# Short names for the scripts, which do the work and install what they need. CONTRIBUTING.md describes them.
SCRIPTS := build check test image compat kodo-replay k8s-acceptance k8s-multi-acceptance

.PHONY: $(SCRIPTS) clippy
$(SCRIPTS):
	scripts/$@

# The linter's target has this name in the commands that are written for RustQueue. Here the linter is clang-tidy.
clippy:
	scripts/setup
	scripts/check --built
