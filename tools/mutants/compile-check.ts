/** A change that the compiler rejects could not land, so it is no test of the storm. Each mutant is compiled as a file beside its original. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import type { Mutant } from './mutant.js';

type Change = Pick<Mutant, 'file' | 'start' | 'end' | 'replacement'>;

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
const compiler = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin', 'tsc');

/** Those that compile. Throws if one of their files does not compile as it is. */
export function compiling<T extends Change>(root: string, mutants: readonly T[]): readonly T[] {
  if (mutants.length === 0) return [];
  // Inside the root, where the compiler finds the packages.
  mkdirSync(join(root, '.kelpie-dst'), { recursive: true });
  const directory = mkdtempSync(join(root, '.kelpie-dst', 'compile-'));
  try {
    const isSource = (path: string): boolean => !path.endsWith('.test.ts') && basename(path) !== 'fixtures';
    cpSync(join(root, 'src'), join(directory, 'src'), { recursive: true, filter: isSource });
    const files = mutants.map(({ file, start, end, replacement }, nth) => {
      const source = readFileSync(join(root, file), 'utf8');
      const beside = file.replace(/\.ts$/, `.mutant${nth}.ts`);
      writeFileSync(join(directory, beside), source.slice(0, start) + replacement + source.slice(end));
      return beside;
    });
    const config = { extends: join(root, 'tsconfig.json'), include: [], files: [...files, ...new Set(mutants.map(({ file }) => file))] };
    writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config));
    const { stdout, error } = spawnSync(process.execPath, [compiler, '--noEmit', '--pretty', 'false', '--checkers', '1'], {
      cwd: directory,
      encoding: 'utf8',
      maxBuffer: OUTPUT_BYTES_MAX,
    });
    if (error !== undefined) throw error;
    const errors = stdout.split('\n').filter((line) => /^\S/.test(line));
    const foreign = errors.find((line) => !/\.mutant\d+\.ts\(/.test(line));
    if (foreign !== undefined) throw new Error(`the source does not compile without mutants: ${foreign}`);
    const rejected = new Set(errors.map((line) => line.slice(0, line.indexOf('('))));
    return mutants.filter((_, nth) => !rejected.has(files[nth] ?? ''));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
