import {sanitize} from '#core/output/sanitize.ts'

/** HTML or SVG that needs no escaping. Only `html` creates it. */
export class Markup {
  private readonly source: string

  constructor(source: string) {
    this.source = source
  }

  toString(): string {
    return this.source
  }
}

type Value = Markup | string | number | false | undefined | Value[]

const ENTITIES: Record<string, string> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}

const escaped = (text: string) =>
  sanitize(text).replace(/[&<>"']/g, (character) => ENTITIES[character]!)

const place = (value: Value): string => {
  if (value === undefined || value === false) return ''
  if (Array.isArray(value)) return value.map(place).join('')
  return value instanceof Markup ? String(value) : escaped(String(value))
}

/** A template of HTML or SVG that escapes all values except Markup. Attributes need quotes. */
export const html = (strings: TemplateStringsArray, ...values: Value[]): Markup =>
  new Markup(strings.map((string, i) => string + place(values[i])).join(''))

/** A coordinate with one decimal. */
export const px = (value: number): string => String(Math.round(value * 10) / 10)

/** The style sheet: light and dark, for screens from 320 px, and for printing. */
export const STYLE = html`
:root{color-scheme:light dark;--bg:#f4f6f9;--card:#fff;--text:#18212f;--soft:#566173;--line:#dde3ea;--grid:#e8ecf1;
--amber:#8a4b00;--amber-bg:#fff6e5;--amber-line:#f0c36d;--red:#b3261e;--green:#1a7f4b;
--c0:#1860d6;--c1:#d1570c;--c2:#12805c;--c3:#8b3fd9;--c4:#c2255c;--c5:#0b7285;--c6:#7a6400;--c7:#495057}
@media (prefers-color-scheme:dark){:root{--bg:#0d1219;--card:#151c26;--text:#e6ebf2;--soft:#9aa7b8;--line:#2a3441;--grid:#222b37;
--amber:#ffcf7d;--amber-bg:#2b2213;--amber-line:#6b4e16;--red:#ff8a80;--green:#5fd39a;
--c0:#58a6ff;--c1:#ff9f5a;--c2:#4fd1a5;--c3:#c49bff;--c4:#ff85ad;--c5:#4fc8de;--c6:#e3c341;--c7:#b4bdc9}}
*{box-sizing:border-box}
body{margin:0;background:var(--bg);color:var(--text);font:15px/1.5 system-ui,-apple-system,"Segoe UI",Roboto,Ubuntu,"DejaVu Sans",sans-serif;
-webkit-text-size-adjust:100%;overflow-wrap:anywhere}
main{max-width:1080px;margin:0 auto;padding:40px 24px 56px}
h1{font-size:30px;line-height:1.2;letter-spacing:-.015em;margin:4px 0 14px;font-weight:700}
h2{font-size:17px;line-height:1.3;margin:0;font-weight:650}
h3{font-size:13px;margin:22px 0 6px;font-weight:650;color:var(--soft)}
p{margin:0}
.eyebrow{color:var(--soft);font-size:13px;font-weight:600;letter-spacing:.02em}
.facts{display:flex;flex-wrap:wrap;gap:6px;margin:0;padding:0;list-style:none}
.facts li{background:var(--card);border:1px solid var(--line);border-radius:999px;padding:2px 11px;font-size:13px}
.facts span{color:var(--soft);margin-right:5px}
.card{background:var(--card);border:1px solid var(--line);border-radius:12px;padding:20px 22px;margin-top:18px}
.card .facts{margin-top:10px}.card .facts li{background:var(--bg)}
.card>p{color:var(--soft);font-size:13.5px;margin-top:4px;max-width:76ch}
.warn{background:var(--amber-bg);border-color:var(--amber-line)}
.warn h2{color:var(--amber)}
.failures{border:2px solid var(--red)}.failures h2{color:var(--red)}
.answer{margin-top:8px}.answer strong{font-size:19px;font-variant-numeric:tabular-nums}
.card>ul:not([class]){margin:8px 0 0;padding-left:20px}
.tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(150px,1fr));gap:14px;margin-top:22px}
.tile{background:var(--card);border:1px solid var(--line);border-radius:12px;padding:14px 18px 13px}
.tile .name{color:var(--soft);font-size:13px}
.tile .number{font-size:27px;line-height:1.25;font-weight:680;letter-spacing:-.02em;font-variant-numeric:tabular-nums;white-space:nowrap}
.tile .number.bad{white-space:normal}
.tile .number small{display:inline-block;font-size:15px;font-weight:550;letter-spacing:0;color:var(--soft);margin-left:3px}
.tile .more{color:var(--soft);font-size:12.5px;font-variant-numeric:tabular-nums}
.tile.main{grid-column:span 2;border-left:4px solid var(--c0)}
.tile.main .number{font-size:34px}
.bad{color:var(--red)}.good{color:var(--green)}
.legend{display:flex;flex-wrap:wrap;gap:4px 16px;font-size:13px;margin:10px 0 0;padding:0;list-style:none;color:var(--soft)}
.key{display:inline-block;width:18px;height:3px;border-radius:2px;background:currentColor;vertical-align:middle;margin-right:7px}
.key.faint{opacity:.4;height:2px}.key.dotted{background:none;border-top:3px dotted;border-radius:0}
svg{display:block;width:100%;height:auto;margin-top:12px;overflow:visible}
svg text{font:12px system-ui,-apple-system,"Segoe UI",Roboto,Ubuntu,"DejaVu Sans",sans-serif;fill:var(--soft);font-variant-numeric:tabular-nums}
.grid{stroke:var(--grid)}.mark{stroke:var(--line)}
.line{fill:none;stroke:currentColor;stroke-width:2.2;stroke-linejoin:round;stroke-linecap:round}
.line.faint{stroke-width:1.2;opacity:.42}.line.dashed{stroke-dasharray:6 5}
.line.dotted{stroke-dasharray:0 4.5}.line.dashed.dotted{stroke-dasharray:0 4.5 0 10}
.lane{fill:var(--grid)}.pause{fill:currentColor}
.area{fill:currentColor;opacity:.1;stroke:none}
.goal{stroke:var(--soft);stroke-dasharray:4 4}text.goal{stroke:none}
.dot{fill:currentColor;stroke:var(--card);stroke-width:1.5}
.catch{fill:transparent}.tip{visibility:hidden;pointer-events:none}.spot:hover .tip{visibility:visible}
.cursor{stroke:var(--soft);stroke-dasharray:2 3}
.box{fill:var(--card);stroke:var(--line);filter:drop-shadow(0 3px 8px rgb(0 0 0/.18))}
.tip .head{font-weight:650;fill:var(--text)}.tip .value{fill:var(--text)}
.c0{color:var(--c0)}.c1{color:var(--c1)}.c2{color:var(--c2)}.c3{color:var(--c3)}.c4{color:var(--c4)}.c5{color:var(--c5)}.c6{color:var(--c6)}.c7{color:var(--c7)}
.narrow{display:none}
.scroll{overflow-x:auto;margin:12px -22px 0;padding:0 22px}
table{border-collapse:collapse;width:100%;font-size:13.5px;font-variant-numeric:tabular-nums}
th,td{text-align:right;padding:6px 0 6px 18px;border-top:1px solid var(--line);white-space:nowrap}
thead th{border-top:0;color:var(--soft);font-weight:600;font-size:12.5px}
th:first-child,td:first-child{text-align:left;padding-left:0}
tbody th{font-weight:550}tbody tr.total>*{font-weight:650}
.steps tr>:last-child{text-align:left}
td .ratio{color:var(--soft);font-size:12.5px;margin-left:6px}
details{margin-top:14px}summary{cursor:pointer;color:var(--soft);font-size:13.5px}
summary:focus-visible,a:focus-visible{outline:2px solid var(--c0);outline-offset:3px;border-radius:3px}
.columns{display:grid;grid-template-columns:1fr 1fr;gap:0 40px}
dl{display:grid;grid-template-columns:max-content 1fr;gap:3px 16px;margin:0;font-size:13.5px}
dl.bars{margin-top:20px;gap:6px 16px;grid-template-columns:fit-content(45%) 1fr;white-space:nowrap}dl.bars dt{white-space:normal}
.bar{display:inline-block;height:12px;min-width:1px;margin-right:8px;border-radius:2px;background:currentColor}
dt{color:var(--soft)}dd{margin:0;min-width:0}
pre{font:12.5px/1.5 ui-monospace,SFMono-Regular,Menlo,Consolas,"DejaVu Sans Mono",monospace;background:var(--bg);border-radius:8px;padding:12px 14px;margin:10px 0 0;overflow-x:auto;overflow-wrap:normal}
footer{margin-top:26px;color:var(--soft);font-size:13px;display:flex;flex-wrap:wrap;gap:6px 20px;justify-content:space-between}
a{color:var(--c0)}
@media (max-width:640px){main{padding:24px 14px 40px}h1{font-size:24px}.card{padding:16px;border-radius:10px}.scroll{margin:12px -16px 0;padding:0 16px}
.wide{display:none}.narrow{display:block}.columns{grid-template-columns:1fr}.tiles{grid-template-columns:1fr 1fr;gap:10px}
.tile{padding:11px 14px}.tile .number{font-size:21px}.tile.main .number{font-size:29px}}
@media print{body{background:#fff}.card,.tile{break-inside:avoid}}
`
