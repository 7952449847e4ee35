/** Runs the commands and programs that the pages show, and compares their output. docs/reference/extending.md describes the notation. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { SHORT_LIVED } from '../../runner/fixtures/short-lived.js';
import { fullUnless } from '../../src/fixtures/effort.js';
import { findProgram, MONGOD, MYSQLD } from '../../src/servers/lockstep/programs.js';
import { allPages, writtenPages } from '../reference/manual.js';
import { blocksOf, type Step, stepsOf } from './fixtures/page-steps.js';

const root = join(import.meta.dirname, '..', '..');
const cli = join(root, 'dist', 'runner', 'cli.js');
const node = join(root, 'dist', 'runner', 'kelpie-node.js');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const pages = [
  'README.md',
  'ARCHITECTURE.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'specs/README.md',
  'tools/README.md',
  ...writtenPages(root),
];
const TUTORIAL = 'docs/start/tutorial.md';
/** Start the programs as they are built here. */
const NPX = `#!/bin/sh
if [ "$1" = vitest ]; then shift; NO_COLOR=1 exec node node_modules/vitest/vitest.mjs "$@" 2>&1; fi
shift
exec node $FLAGS "$CLI" "$@"
`;
const KELPIE_NODE = `#!/bin/sh
exec node "$NODE" "$@"
`;

/** A reader has an identity, which the machine of a test may lack. */
const GIT = { GIT_CONFIG_GLOBAL: '/dev/null', GIT_AUTHOR_NAME: 'Reader', GIT_COMMITTER_NAME: 'Reader', EMAIL: 'reader@example.com' };

/** What the pages tell the reader to install. */
const INSTALLED = ['express', 'ioredis', 'pg'];

const NEEDS_SERVER = { 'docs/stores/mysql.md': MYSQLD, 'docs/stores/mongodb.md': MONGOD };
const lacksServer = new Set<string>();
for (const [page, binary] of Object.entries(NEEDS_SERVER)) await findProgram(binary).catch(() => lacksServer.add(page));

/** The shown lines that are not in the output, or not in their order. */
function missingIn(output: string, lines: readonly string[]): readonly string[] {
  const printed = output.split('\n');
  let from = 0;
  return lines.filter((line) => {
    if (line === '...') return false;
    const parts = line.split('...').map((part) => RegExp.escape(part));
    const pattern = new RegExp(`^${parts.join('.*')}$`);
    const at = printed.findIndex((one, index) => index >= from && pattern.test(one));
    if (at >= 0) from = at + 1;
    return at < 0;
  });
}

/** A new project, as the reader has it after the installation. */
function makeProject(): string {
  const cwd = mkdtempSync(join(tmpdir(), 'kelpie-dst-docs-'));
  // Examples may name files of the repository.
  for (const name of ['runner', 'examples']) symlinkSync(join(root, name), join(cwd, name));
  mkdirSync(join(cwd, 'node_modules', '.bin'), { recursive: true });
  writeFileSync(join(cwd, 'node_modules', '.bin', 'kelpie-node'), KELPIE_NODE, { mode: 0o755 });
  for (const name of [...INSTALLED, 'vitest']) symlinkSync(join(root, 'node_modules', name), join(cwd, 'node_modules', name));
  symlinkSync(join(root, 'node_modules', '@aws-sdk'), join(cwd, 'node_modules', '@aws-sdk'));
  symlinkSync(root, join(cwd, 'node_modules', 'kelpie-dst'));
  const dependencies = Object.fromEntries([...INSTALLED, 'kelpie-dst', '@electric-sql/pglite'].map((name) => [name, '*']));
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ type: 'module', dependencies }));
  mkdirSync(join(cwd, 'bin'));
  writeFileSync(join(cwd, 'bin', 'npx'), NPX, { mode: 0o755 });
  return cwd;
}

function take(step: Step, cwd: string, flags: readonly string[] = []): void {
  if (step.kind === 'command') {
    const { command, lines } = step;
    const { stdout, stderr } = spawnSync('sh', ['-c', command], {
      cwd,
      encoding: 'utf8',
      env: { ...process.env, ...GIT, CLI: cli, FLAGS: flags.join(' '), NODE: node, PATH: `${cwd}/bin:${process.env['PATH'] ?? ''}` },
    });
    const missing = missingIn(stdout, lines);
    expect({ command, missing, ...(missing.length === 0 ? {} : { stdout, stderr }) }).toEqual({ command, missing: [] });
    return;
  }
  const path = join(cwd, step.name);
  if (step.kind === 'file') {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, step.text);
    return;
  }
  const parts = readFileSync(path, 'utf8').split(step.before);
  expect(parts, `${step.name} must have these lines once:\n${step.before}`).toHaveLength(2);
  writeFileSync(path, parts.join(step.after));
}

/** CI does not run the commands of these pages. */
const FULL_ONLY = [
  'docs/kelpie/storm.md',
  'docs/kelpie/testing-actors.md',
  'docs/races/findings.md',
  'docs/races/production-trials.md',
  'docs/races/rules.md',
  'docs/simulations/assertions.md',
  'docs/simulations/crashes.md',
  'docs/simulations/generated-calls.md',
  'docs/simulations/upgrades.md',
  'docs/simulations/workloads.md',
  'docs/stores/foundationdb.md',
  'docs/stores/mongodb.md',
  'docs/stores/mysql.md',
  'docs/stores/redis.md',
];

/** The README shows real figures and events, which most edits of the runtime change. Only their form must fit until a release. */
const formOf = (step: Step): Step =>
  step.kind === 'command'
    ? { ...step, lines: step.lines.map((line) => line.replace(/^. +\d+\.\d+ s {2}.*/, '... s  ...').replace(/ *\b\d[\d. ]*/g, '...')) }
    : step;

describe('sessions', () => {
  for (const page of pages) {
    const steps = stepsOf(join(root, page)).map((step) => (page === 'README.md' ? formOf(step) : step));
    if (!steps.some(({ kind }) => kind === 'command')) continue;
    test.skipIf(lacksServer.has(page))(page, { tags: fullUnless(!FULL_ONLY.includes(page)) }, () => {
      const cwd = makeProject();
      // So CI has a search and a replay on PostgreSQL with exactly the flags of V8 that users get.
      const flags = page === TUTORIAL ? [] : SHORT_LIVED;
      try {
        for (const step of steps) take(step, cwd, flags);
      } finally {
        // A session that failed has left its nodes running. They need a moment to close their files.
        spawnSync('sh', ['-c', 'kill $(cat *.pid)'], { cwd });
        rmSync(cwd, { recursive: true, maxRetries: 50, retryDelay: 100 });
      }
    });
  }
});

const editing = pages.filter((page) => stepsOf(join(root, page)).some(({ kind }) => kind === 'edit'));

test.each(editing)('the edits on %s fit its files', (page) => {
  const steps = stepsOf(join(root, page)).filter(({ kind }) => kind !== 'command');
  const cwd = mkdtempSync(join(tmpdir(), 'kelpie-dst-docs-'));
  try {
    for (const step of steps) take(step, cwd);
  } finally {
    rmSync(cwd, { recursive: true });
  }
});

test('the README shows the finding of the tutorial', () => {
  const [, shown = 'none'] = /^```text\n(error: [\s\S]*?)^```$/m.exec(read('README.md')) ?? [];
  expect(missingIn(read(TUTORIAL), shown.trimEnd().split('\n'))).toEqual([]);
});

describe('programs', () => {
  for (const page of pages) {
    const blocks = blocksOf(join(root, page));
    const programs = blocks.flatMap(({ language, name, text }, at) => {
      const next = blocks[at + 1];
      return language === 'js' && name === undefined && next?.language === 'text' ? [{ program: text, output: next.text }] : [];
    });
    for (const [nth, { program, output }] of programs.entries()) {
      test(`${page}, number ${nth + 1}`, () => {
        // Inside the package its own name means its own exports.
        const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], { cwd: root, encoding: 'utf8' });
        expect({ stdout, stderr }).toEqual({ stdout: output, stderr: '' });
      });
    }
  }
});

/** `--no-color` is the same flag as `--color`. */
const flagsIn = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, flag = '']) => flag.replace(/^--no-/, '--'));

/** The flags in the reference, by command. All commands have those of the program. */
const described: ReadonlyMap<string, readonly string[]> = new Map(
  read('docs/reference/commands.md')
    .split(/^## /m)
    .map((section) => [/^`([a-z -]+)`/.exec(section)?.[1] ?? '', flagsIn(section, /^ +(?:-\w, )?(--[\w-]+)/gm)]),
);

test('commands on the pages and in the workflows have flags that exist', () => {
  const unknown = [...pages, '.github/workflows/ci.yml', '.github/workflows/nightly.yml'].flatMap((path) =>
    [...read(path).matchAll(/kelpie-dst ((?:spec )?[a-z-]+)([^`\n]*)/g)].flatMap(([call, command = '', rest]) =>
      flagsIn(rest ?? '', /(--[\w-]+)/g).some((flag) => ![command, 'kelpie-dst'].some((name) => described.get(name)?.includes(flag)))
        ? [`${path}: ${call}`]
        : [],
    ),
  );
  expect(unknown).toEqual([]);
});

test('links between pages lead to a file and a heading', () => {
  const anchorsOf = (path: string): readonly string[] =>
    [...read(path).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    );
  const broken = [...new Set([...pages, ...allPages(root)]), 'examples/README.md'].flatMap((page) =>
    [...read(page).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([\w-]+))?\)/g)].flatMap(([link, target = '', anchor]) => {
      const path = target === '' ? page : join(dirname(page), target);
      const isThere = existsSync(join(root, path)) && (anchor === undefined || anchorsOf(path).includes(anchor));
      return isThere ? [] : [`${page}: ${link}`];
    }),
  );
  expect(broken).toEqual([]);
});

test('the index of the manual links to every guide and every page of rules', () => {
  const index = read('docs/README.md');
  const inSections = writtenPages(root).filter((page) => dirname(page) !== 'docs' && dirname(page) !== 'docs/reports');
  expect(inSections.filter((page) => !index.includes(`(${page.slice('docs/'.length)})`))).toEqual([]);
});
