/**
 * Counts distinct strings, and stores only their 64-bit hashes. A Set would take five to ten
 * times the memory, and ends at 16 million items. Among 10 million texts, two have the same hash
 * with a probability of 3 in a million.
 */
export class DistinctTexts {
  size = 0
  /** Two numbers for each hash. The second is 0 only in free slots. */
  private slots = new Int32Array(1024)

  /** @returns whether the text is new */
  add(text: string): boolean {
    let first = 0x1b873593
    let second = 0x41c6ce57
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i)
      first = mix(first ^ code, 0x85ebca6b)
      second = mix(second + code, 0xc2b2ae35)
    }

    if (!this.insert(mix(first, 0x27d4eb2f), second || 1)) return false
    this.size++
    if (this.size > (this.slots.length / 2) * 0.75) this.grow()
    return true
  }

  private insert(first: number, second: number): boolean {
    const {slots} = this
    const mask = slots.length - 1
    let at = (first << 1) & mask
    while (slots[at + 1] !== 0) {
      if (slots[at] === first && slots[at + 1] === second) return false
      at = (at + 2) & mask
    }

    slots[at] = first
    slots[at + 1] = second
    return true
  }

  private grow(): void {
    const old = this.slots
    this.slots = new Int32Array(old.length * 2)
    for (let at = 0; at < old.length; at += 2) {
      const second = old[at + 1]
      if (second) this.insert(old[at] ?? 0, second)
    }
  }
}

function mix(value: number, factor: number): number {
  const product = Math.imul(value, factor)
  return product ^ (product >>> 15)
}
