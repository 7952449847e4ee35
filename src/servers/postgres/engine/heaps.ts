/**
 * The heaps of all processes. If they had the same addresses, each switch between backends would copy most of a heap. So the addresses are divided
 * into slots, and a backend's heap continues in a slot of its own, which stays loaded while others run.
 *
 * A heap that outgrows its slot enters the next ones, even those of other backends. Each process has its own image of every slot that it has
 * entered, so sharing a slot only costs time.
 */
import { EMPTY_IMAGE, type Image } from './image.js';
import { LAYOUT, type Memory } from './memory.js';
import { Region } from './region.js';

export const SLOT_BYTES = 4 << 20;
/** Further backends share slots. A heap in the last one has 256 MB less room to grow. */
export const BACKEND_SLOTS = 64;

/** By the number of the slot. */
export type HeapImage = ReadonlyMap<number, Image>;

const slotOf = (address: number): number => Math.floor((address - LAYOUT.heap) / SLOT_BYTES);
const startOf = (slot: number): number => LAYOUT.heap + slot * SLOT_BYTES;

export class Heaps {
  readonly #memory: Memory;
  readonly #endPointer: number;
  readonly #regions = new Map<number, Region>();
  /** The slots of the running process. All others have arbitrary content. */
  readonly #entered = new Map<number, Region>();

  /** @param endPointer the address of the variable in which `sbrk` keeps the end of the heap */
  constructor(memory: Memory, endPointer: number) {
    this.#memory = memory;
    this.#endPointer = endPointer;
    memory.setWord(endPointer, LAYOUT.heap);
    this.#enter(0);
  }

  get regions(): readonly Region[] {
    return [...this.#entered.values()];
  }

  /** Of the running process. */
  get end(): number {
    return this.#memory.word(this.#endPointer);
  }

  /** For a process that was just forked. `malloc` accepts the gap, as it does when other code has called `sbrk`. */
  continueIn(backendSlot: number): void {
    const slot = slotOf(this.end - 1) + 1 + backendSlot;
    this.#enter(slot);
    this.#memory.setWord(this.#endPointer, startOf(slot));
  }

  /** Called before `sbrk` moves the end. The running process finds zeros at its new addresses. */
  growTo(end: number): void {
    for (let slot = slotOf(this.end); slot <= slotOf(end - 1); slot++) if (!this.#entered.has(slot)) this.#enter(slot);
  }

  /** Throws if the heap has grown without `growTo`, because it has then overwritten another one. */
  save(): HeapImage {
    if (!this.#entered.has(slotOf(this.end - 1)) && !this.#entered.has(slotOf(this.end)))
      throw new Error("PGlite's heap has grown without a call of emscripten_resize_heap");
    return new Map([...this.#entered].map(([slot, region]) => [slot, region.save()]));
  }

  /** @param parent the image from which the process was forked. With it, the next `save` overwrites the image that is loaded. */
  load(image: HeapImage, parent: HeapImage = image): void {
    this.#entered.clear();
    for (const [slot, pages] of image) this.#enter(slot, pages, parent.get(slot));
  }

  /** Empties the slots of all but the running process. */
  dropOthers(): void {
    for (const [slot, region] of this.#regions) if (!this.#entered.has(slot)) region.load(EMPTY_IMAGE);
  }

  #enter(slot: number, image = EMPTY_IMAGE, kept = EMPTY_IMAGE): void {
    const region = this.#regions.get(slot) ?? new Region(this.#memory, startOf(slot), startOf(slot + 1));
    this.#regions.set(slot, region);
    this.#entered.set(slot, region);
    region.load(image, kept);
  }
}
