// Compresses histograms with Node's zlib.
const {deflateSync, inflateSync} = require('node:zlib')

exports.deflate = (bytes, options) => new Uint8Array(deflateSync(bytes, options))
exports.inflate = (bytes) => new Uint8Array(inflateSync(bytes))
