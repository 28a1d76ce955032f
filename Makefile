# Short names for the scripts, which do the work and install what they need. CONTRIBUTING.md describes them.
SCRIPTS := build image compat kodo-replay k8s-acceptance k8s-multi-acceptance

# check, test and clippy run in the toolchain image with CONTAINER=1, which is the default on a host that is not Linux.
CONTAINER ?= $(if $(filter Linux,$(shell uname -s)),0,1)
RUN := $(if $(filter-out 0 no false,$(CONTAINER)),scripts/container)

.PHONY: $(SCRIPTS) check test clippy
$(SCRIPTS):
	scripts/$@

check test:
	$(RUN) scripts/$@

# The linter's target has this name in the commands that are written for RustQueue. Here the linter is clang-tidy.
clippy:
	$(RUN) scripts/check --built
