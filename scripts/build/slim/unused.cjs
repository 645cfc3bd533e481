// Replaces unused modules.
