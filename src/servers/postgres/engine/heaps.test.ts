import { expect, test } from 'vitest';
import { type HeapImage, Heaps, SLOT_BYTES } from './heaps.js';
import { LAYOUT, Memory } from './memory.js';

const END_POINTER = 64;
const SECOND_SLOT = LAYOUT.heap + 2 * SLOT_BYTES;

function forking() {
  const memory = new Memory();
  const heaps = new Heaps(memory, END_POINTER);
  const growTo = (end: number): void => {
    heaps.growTo(end);
    memory.setWord(END_POINTER, end);
  };
  const parent = heaps.save();
  const child = (slot: number, work: () => void): HeapImage => {
    heaps.load(parent, parent);
    memory.setWord(END_POINTER, LAYOUT.heap + 1);
    heaps.continueIn(slot);
    work();
    return heaps.save();
  };
  return { memory, heaps, growTo, child };
}

test('a heap that outgrows its slot finds zeros in the next one, and leaves the heap there as it was', () => {
  const { memory, heaps, growTo, child } = forking();
  const neighbour = child(1, () => {
    growTo(SECOND_SLOT + 8);
    memory.setWord(SECOND_SLOT, 7);
  });
  const large = child(0, () => {
    growTo(SECOND_SLOT + 8);
    expect(memory.word(SECOND_SLOT)).toBe(0);
    memory.setWord(SECOND_SLOT, 9);
  });
  const wordIn = (image: HeapImage): number => {
    heaps.load(image);
    return memory.word(SECOND_SLOT);
  };
  expect([neighbour, large, neighbour].map(wordIn)).toEqual([7, 9, 7]);
});

test('a store that begins in the last page of a slot is undone in the next slot too', () => {
  const { memory, heaps, growTo, child } = forking();
  const neighbour = child(1, () => growTo(SECOND_SLOT + 8));
  const large = child(0, () => growTo(SECOND_SLOT + 8));
  for (const next of [neighbour, large]) {
    heaps.load(large);
    // As the barrier does it, which marks the address without the offset.
    memory.touch(SECOND_SLOT - 8, 0);
    memory.bytes[SECOND_SLOT] = 1;
    heaps.load(next);
    expect(memory.bytes[SECOND_SLOT]).toBe(0);
  }
});

test('a heap that has grown unnoticed is not saved', () => {
  const { memory, child } = forking();
  expect(() => child(0, () => memory.setWord(END_POINTER, SECOND_SLOT + 8))).toThrow('has grown without');
});
