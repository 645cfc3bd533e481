// Replaces unused parts of oclif. Functions that are still called do nothing.
exports.__esModule = true
exports.default = () => ''
exports.colorize = (_color, text) => text
exports.makeDebug = () => () => {}
