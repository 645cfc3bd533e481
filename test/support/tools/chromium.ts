import {type Browser, chromium} from 'playwright-core'
import {atEnd} from '../lifetime.ts'
import {findProgram} from './programs.ts'

/** Why no browser is available. */
export const NO_CHROMIUM = 'no Chromium on this machine (CHROMIUM, PATH)'

export const findChromium = (): string | undefined => findProgram('chromium')

/** Starts a headless browser, closed at the end of the test. */
export async function startBrowser(program: string): Promise<Browser> {
  // Chromium's sandbox does not work for root.
  const browser = await chromium.launch({
    executablePath: program,
    args: process.getuid?.() === 0 ? ['--no-sandbox'] : [],
  })
  atEnd(() => browser.close())
  return browser
}
