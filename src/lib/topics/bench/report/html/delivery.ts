import {maxOfList} from '#core/base/integers.ts'
import type {DeliveryCheck} from '../../measure/delivery/check.ts'
import {findLongestPause, type Pause} from '../../measure/delivery/pauses.ts'
import type {Run} from '../../result/result.ts'
import {describePause, listDeliveryRows} from '../delivery.ts'
import {COLOR_COUNT, drawHorizontalTicks, timeAxis} from './chart.ts'
import type {ShownResult} from './charts.ts'
import {html, type Markup, px} from './markup.ts'

const WIDE = {width: 960, ticks: 10}
const NARROW = {width: 340, ticks: 4}
const MARGIN = 18
const LANE_HEIGHT = 46
const BAR_HEIGHT = 18
const AXIS_HEIGHT = 30
const MIN_BAR_WIDTH = 2

/** The messages and pauses of each run of `js pubsub`; undefined for other kinds. */
export function deliveryCard(shown: ShownResult[]): Markup | undefined {
  const parts = shown.flatMap(({result: {runs}, label, color}) =>
    runs.flatMap((run, i) => {
      const {delivery} = run
      if (!delivery) return []

      const title = [shown.length > 1 && label, runs.length > 1 && `Run ${i + 1}`].filter(Boolean)
      const rows = listDeliveryRows(run).map(
        ([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`,
      )
      const draw = (size: typeof WIDE) => drawPauses(run, delivery, color, size)
      return html`<h3>${title.join(', ')}</h3><dl>${rows}</dl><div class="wide">${draw(WIDE)}</div><div class="narrow">${draw(NARROW)}</div>`
    }),
  )

  if (parts.length === 0) return undefined
  return html`<section class="card"><h2>Delivery and pauses</h2><p>The time line shows when a publisher got no acknowledgement, or a subscriber no new message: the longest pause, and others from 100 ms.</p>${parts}</section>`
}

function drawPauses(
  run: Run,
  delivery: DeliveryCheck,
  color: number,
  {width, ticks}: typeof WIDE,
): Markup {
  const lanes = [
    {name: 'Acknowledgements', pauses: delivery.ack_pauses},
    {name: 'Deliveries', pauses: delivery.delivery_pauses},
  ]
  const ends = lanes.flatMap(({pauses}) => pauses.map(({start, duration}) => start + duration))
  const axis = timeAxis(Math.max(run.seconds, maxOfList(ends) / 1000), ticks)
  const right = width - MARGIN
  const bottom = lanes.length * LANE_HEIGHT
  const left = (seconds: number) => MARGIN + axis.at(seconds) * (right - MARGIN)

  const drawBar = (pause: Pause, y: number) => {
    const from = left(pause.start / 1000)
    const length = Math.max(MIN_BAR_WIDTH, left((pause.start + pause.duration) / 1000) - from)
    return html`<rect class="pause c${color % COLOR_COUNT}" x="${px(from)}" y="${y}" width="${px(length)}" height="${BAR_HEIGHT}"><title>${describePause(pause)}</title></rect>`
  }

  const drawn = lanes.map(({name, pauses}, i) => {
    const y = (i + 1) * LANE_HEIGHT - BAR_HEIGHT
    const longest = findLongestPause(pauses)
    return html`<text x="${MARGIN}" y="${y - 6}">${name}${longest && `: longest ${describePause(longest)}`}</text><rect class="lane" x="${MARGIN}" y="${y}" width="${right - MARGIN}" height="${BAR_HEIGHT}"/>${pauses.map((pause) => drawBar(pause, y))}`
  })
  return html`<svg viewBox="0 0 ${width} ${bottom + AXIS_HEIGHT}" role="img" aria-label="Pauses over time">${drawn}${drawHorizontalTicks(axis, left, bottom, right)}</svg>`
}
