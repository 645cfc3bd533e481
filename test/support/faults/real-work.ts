import files, {type FileHandle} from 'node:fs/promises'
import {syncBuiltinESMExports} from 'node:module'
import {vi, type WorkerGlobalState} from 'vitest'

type Functions = Record<string, (...args: unknown[]) => unknown>

const FILE_FUNCTIONS = Object.keys(files).filter(
  (name) => /^[a-z]/.test(name) && name !== 'constants',
)
const HANDLE_METHODS = [
  'appendFile',
  'close',
  'datasync',
  'read',
  'stat',
  'sync',
  'truncate',
  'write',
  'writeFile',
  'writev',
]

/** `vi.dynamicImportSettled` reads the same state, but always takes a millisecond. */
function isImporting(): boolean {
  const state = Reflect.get(globalThis, '__vitest_worker__') as WorkerGlobalState
  if (state.resolvingModules.size > 0) return true

  for (const {promise, evaluated} of state.evaluatedModules.idToModuleMap.values()) {
    if (promise && !evaluated) return true
  }
  return false
}

/**
 * Watches work that takes real time, and during which a simulated clock must stand still: imports,
 * and calls of `node:fs/promises`. Bun does not list its pending calls, so they are wrapped.
 */
export class RealWork {
  private readonly calls = new Set<Promise<unknown>>()
  private readonly original = {...files}

  constructor() {
    this.wrap(files, FILE_FUNCTIONS)
    const {open} = files
    files.open = async (...args) => this.wrap(await open(...args), HANDLE_METHODS)
    syncBuiltinESMExports()
  }

  get isPending(): boolean {
    return this.calls.size > 0 || isImporting()
  }

  /** Resolves when the work that is pending now has ended. */
  async finish(): Promise<void> {
    await Promise.allSettled(this.calls)
    if (isImporting()) await vi.dynamicImportSettled()
  }

  add(work: Promise<unknown>): void {
    const forget = () => this.calls.delete(work)
    this.calls.add(work)
    work.then(forget, forget)
  }

  uninstall(): void {
    Object.assign(files, this.original)
    syncBuiltinESMExports()
  }

  private wrap<T extends typeof files | FileHandle>(owner: T, names: string[]): T {
    const functions = owner as unknown as Functions
    for (const name of names) {
      const call = functions[name]!
      functions[name] = (...args) => this.note(call.apply(owner, args))
    }
    return owner
  }

  private note(result: unknown): unknown {
    if (result instanceof Promise) this.add(result)
    return result
  }
}
