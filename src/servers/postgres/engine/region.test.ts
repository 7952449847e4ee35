import { expect, test } from 'vitest';
import { OVERHANG_BYTES, PAGE_BYTES } from '../binary/write-barrier.js';
import { type Image, Memory, Region } from './memory.js';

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
  expect(kept.pages[1]).toBe(first.pages[1]);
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
    memory.touch(2 * PAGE_BYTES, 0);
    memory.bytes[at] = byte;
  };
  store(7);
  const saved = region.save();
  store(8);
  region.load(saved);
  expect(memory.bytes[at]).toBe(7);
});
