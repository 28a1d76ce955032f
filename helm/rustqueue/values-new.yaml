# Its values are now the defaults of a new installation, so stop passing this file. It will be removed in the next release.
