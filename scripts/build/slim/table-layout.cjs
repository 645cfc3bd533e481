// Looking for missing cells takes quadratic time, so each row is laid out alone. No cell spans
// several rows.
const layout = require('cli-table3/src/layout-manager')

function makeTableLayout(rows) {
  return rows.map((row, y) => {
    const [cells] = layout.makeTableLayout([row])
    for (const cell of cells) cell.y = y
    return cells
  })
}

module.exports = {...layout, makeTableLayout}
