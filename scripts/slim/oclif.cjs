// Replaces unused parts of oclif. Functions that are still called do nothing.
exports.__esModule = true
exports.default = () => ''
exports.colorize = (_color, text) => text
exports.makeDebug = () => () => {}

// For `deprecated` and `deprecateAliases` of a flag. oclif has this in its help.
exports.formatFlagDeprecationWarning = (flag, {message, to, version}) => {
  const withDashes = (name) => (name.startsWith('-') ? name : `--${name}`)
  const removal = version ? ` and will be removed in ${version}` : ''
  const replacement = to ? `: use ${withDashes(to)}` : ''
  return message ?? `${withDashes(flag)} is deprecated${removal}${replacement}`
}
