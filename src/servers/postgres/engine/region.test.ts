import fc from 'fast-check';
import { expect, test } from 'vitest';
import { MARK_BYTES, OVERHANG_BYTES, PAGE_BYTES } from '../binary/write-barrier.js';
import { type Image, pageAt } from './image.js';
import { Memory } from './memory.js';
import { Region } from './region.js';

const memory = new Memory();
const region = new Region(memory, 0, 4 * PAGE_BYTES);

function updatedTo(word: number): Image {
  memory.setWord(PAGE_BYTES, word);
  return region.update();
}

function wordIn(image: Image): number {
  region.load(image);
  return memory.word(PAGE_BYTES);
}

test('an update reuses the pages of the previous one, unless that was kept', () => {
  const first = updatedTo(1);
  const kept = updatedTo(2);
  region.keep();
  expect(pageAt(kept, 1)).toBe(pageAt(first, 1));
  expect([kept, updatedTo(3)].map(wordIn)).toEqual([2, 3]);
});

test('a process overwrites neither its parent nor a sibling', () => {
  const parent = updatedTo(1);
  const step = (image: Image, word: number): Image => {
    region.load(image, parent);
    return updatedTo(word);
  };
  const child = step(parent, 2);
  const sibling = step(parent, 3);
  expect([parent, sibling, step(child, 4)].map(wordIn)).toEqual([1, 3, 4]);
});

test.each([0, OVERHANG_BYTES - 1])('a mark also covers byte %i of the next page', (offset) => {
  const at = 3 * PAGE_BYTES + offset;
  const store = (byte: number) => {
    memory.touch(3 * PAGE_BYTES - 1, 0);
    memory.bytes[at] = byte;
  };
  store(7);
  const saved = region.save();
  store(8);
  region.load(saved);
  expect(memory.bytes[at]).toBe(7);
});

test('every image has what the memory had, whatever the barrier has marked', () => {
  const start = 8 * PAGE_BYTES;
  const bytes = 80 * PAGE_BYTES;
  const wide = new Region(memory, start, start + bytes);
  const nearEnd = fc
    .tuple(fc.integer({ min: 1, max: bytes / MARK_BYTES - 1 }), fc.nat(OVERHANG_BYTES))
    .map(([mark, back]) => mark * MARK_BYTES - back);
  const store = fc.record({ at: nearEnd, offset: fc.nat(OVERHANG_BYTES - 1), byte: fc.nat(255) });
  const step = fc.record({
    stores: fc.array(store, { maxLength: 30, size: 'max' }),
    action: fc.constantFrom('save', 'update', 'load'),
    nth: fc.nat(),
  });
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const saved = [{ image: wide.save(), content: memory.copyOf(start, bytes) }];
      for (const { stores, action, nth } of steps) {
        for (const { at, offset, byte } of stores) {
          memory.touch(start + at, 0);
          memory.bytes[start + at + offset] = byte;
        }
        if (action === 'save') saved.push({ image: wide.save(), content: memory.copyOf(start, bytes) });
        else if (action === 'update') wide.update();
        else wide.load(saved[nth % saved.length].image);
      }
      return saved.every(({ image, content }) => (wide.load(image), content.equals(memory.copyOf(start, bytes))));
    }),
  );
});
