#!/usr/bin/env node
'use strict'

// npm only warns of an older Node, with which a command could fail halfway.
if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(`nats: error: Node ${process.versions.node} is too old`)
  console.error('nats: hint: install Node 26 or newer')
  process.exit(1)
}

require('../dist/main.cjs').start()
