/** The benchmarks still run. Their times are not judged here. */
// @module-tag full
import { execFileSync } from 'node:child_process';
import { beforeAll, expect, test } from 'vitest';

const node = (...args: readonly string[]): string => execFileSync(process.execPath, args, { encoding: 'utf8' });
const rowsOf = (...names: readonly string[]) => node('--expose-gc', 'dist/bench/main.js', '--once', ...names).match(/^\S+(?=.* [<>]= )/gm);

beforeAll(() => void node('tools/build.js', 'tsconfig.bench.json'));

test('one benchmark runs by its name', () => expect(rowsOf('http')).toEqual(['http', 'fetch']));

test('all short benchmarks run', () => expect(rowsOf()).toEqual(expect.arrayContaining(['http', 'fetch', 'start:'])));
