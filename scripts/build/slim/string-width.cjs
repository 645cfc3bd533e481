// Most texts are ASCII and do not need string-width's long regular expression for emoji.
const stringWidth = require('string-width')
const ASCII = /^[ -~]*$/
module.exports = (text) => (ASCII.test(text) ? text.length : stringWidth(text))
