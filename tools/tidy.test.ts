/** Applies the rules of `tidy.ts` to this project, and tests each rule with a planted violation. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isDrill } from '../scenarios/drills/rig/drill.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { readSpecs } from '../runner/tla/model-checkers/spec-catalogue.js';
import { mappings } from '../specs/index.js';
import type { SourceFile } from './imports.js';
import { LAYERS } from './layers.js';
import {
  ambient,
  cycles,
  directions,
  type Finding,
  operators,
  packages,
  parts,
  type Registered,
  releases,
  strangers,
  unjudged,
  withoutComments,
  withoutStrings,
  workplace,
} from './tidy.js';

/** Modules that invariants refer to, and that do not exist yet. */
const UNWRITTEN_SPECS: readonly string[] = [];

/** Modules without a mapping. No module may be added. */
const UNMAPPED_SPECS: readonly string[] = [];

const root = join(import.meta.dirname, '..');
const UNTRACKED = new Set(['node_modules', 'dist', '.git', '.kelpie-dst', 'kelpie-dst-failures']);
const BYTES_MAX = 4_000_000;

function filesUnder(folder: string): SourceFile[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry): SourceFile[] => {
    const path = posix.join(folder, entry.name);
    // In a linked work tree, .git is a file.
    if (UNTRACKED.has(entry.name)) return [];
    if (entry.isDirectory()) return entry.name.startsWith('dist.') ? [] : filesUnder(path);
    const whole = join(root, path);
    return !entry.isFile() || statSync(whole).size > BYTES_MAX ? [] : [{ path, text: readFileSync(whole, 'utf8') }];
  });
}

const project = filesUnder('');

const entries = (kind: string, all: readonly { readonly id: string }[], pathOf: (id: string) => string): Registered[] =>
  all.map(({ id }) => ({ kind, id, path: pathOf(id) }));

/** Whether a file of these directories exports a value of its contract. */
const exportsA =
  (contract: string, ...folders: readonly string[]) =>
  (file: SourceFile): boolean =>
    folders.includes(posix.dirname(file.path)) &&
    new RegExp(`^export const \\w+: ${contract}\\b(?!\\[)`, 'm').test(withoutComments(file.text));

const specs = readSpecs();

/** The mapping of a module is in the folder of the module. */
const registeredMappings: readonly Registered[] = mappings.map(({ module }) => ({
  kind: 'mapping',
  id: module,
  path: `specs/${specs.find((spec) => spec.module === module)?.folder ?? module}/mapping.ts`,
}));

const folderOf = (module: string): string | undefined => specs.find((spec) => spec.module === module)?.folder;
const WITHOUT_SPEC = [
  'invariants/runtime',
  ...['responses', 'programs', 'requests'].map((name) => `invariants/clients/${name}`),
  ...['liveness', 'limits', 'decisions', 'settings', 'alarms'].map((name) => `invariants/bounds/${name}`),
];
const invariantFolders = [...specs.map(({ folder }) => `invariants/specs/${folder}`), ...WITHOUT_SPEC];

/** An invariant is in the directory of its spec. One without a spec is in any of the others. */
const registeredInvariants: readonly Registered[] = catalogue.invariants.map(({ id, spec }) => {
  const folders = spec === undefined ? WITHOUT_SPEC : [`invariants/specs/${folderOf(spec.split('!')[0] ?? '')}`];
  const paths = folders.map((folder) => `${folder}/${id}.ts`);
  return { kind: 'invariant', id, path: paths.find((path) => project.some((file) => file.path === path)) ?? paths.join(' or ') };
});

const SUBJECTS = ['actors', 'agents', 'cluster', 'composed', 'drills', 'membership', 'ownership', 'sandboxes', 'wal'].map(
  (subject) => `scenarios/${subject}`,
);

function pathOfScenario(id: string): string {
  const paths = SUBJECTS.map((directory) => `${directory}/${id}.ts`);
  return paths.find((path) => project.some((file) => file.path === path)) ?? `scenarios/SUBJECT/${id}.ts`;
}

/** Each catalogue: what is registered, and which files are parts of it. */
const catalogues: readonly (readonly [readonly Registered[], (file: SourceFile) => boolean])[] = [
  [entries('fault', catalogue.faults, (id) => `faults/${id}.ts`), ({ path }) => /^faults\/[^/]+\/[^/]+\.ts$/.test(path)],
  [entries('scenario', catalogue.scenarios, pathOfScenario), exportsA('Scenario', ...SUBJECTS)],
  [registeredInvariants, exportsA('Invariant', 'invariants', ...invariantFolders)],
  [registeredMappings, ({ path }) => /^specs\/[^/]+\/mapping\.ts$/.test(path)],
];

const NONE: readonly Finding[] = [];
const planted = (path: string, text: string): SourceFile[] => [{ path, text }];

describe('this project', () => {
  test('imports in the allowed directions', () => expect(directions(project)).toEqual(NONE));
  test('has no import cycle', () => expect(cycles(project)).toEqual(NONE));
  test('has no imports between the parts of a catalogue', () => {
    expect(
      strangers(
        project,
        catalogues.map(([registered]) => registered.map(({ path }) => path)),
      ),
    ).toEqual(NONE);
  });
  test('imports only pure packages in the pure rooms', () => expect(packages(project)).toEqual(NONE));
  test('takes time, chance and locale only from ports', () => expect(ambient(project)).toEqual(NONE));
  test('has each part in the file of its id, and every part registered', () => {
    expect(catalogues.flatMap(([registered, isPart]) => parts(project, registered, isPart))).toEqual(NONE);
  });
  test('has a mapping for every spec', () => {
    const mapped = new Set(mappings.map(({ module }) => module));
    expect(specs.filter(({ module }) => !mapped.has(module)).map(({ module }) => module)).toEqual(UNMAPPED_SPECS);
  });
  test('checks every invariant in some scenario, and has each of them registered', () => {
    const used = new Set(catalogue.scenarios.filter((one) => !isDrill(one)).flatMap(({ invariants }) => invariants));
    expect(catalogue.invariants.filter((invariant) => !used.has(invariant)).map(({ id }) => id)).toEqual(NONE);
    // A scenario may leave out rows of a table. Drills wrap all that are registered.
    expect(
      [...used].filter((invariant) => !catalogue.invariants.includes(invariant) && invariant.rows === undefined).map(({ id }) => id),
    ).toEqual(NONE);
  });
  test('refers in its invariants only to operators that a spec defines and checks', () => {
    expect(operators(project, catalogue.invariants, UNWRITTEN_SPECS)).toEqual(NONE);
  });
  test('checks runs against every invariant that a spec checks', () => expect(unjudged(project, catalogue.invariants)).toEqual(NONE));
  test('names releases only where stored data is upgraded', () => expect(releases(project)).toEqual(NONE));
  test('contains nothing that exists on one machine only', () => expect(workplace(project)).toEqual(NONE));
});

describe('a planted violation is found:', () => {
  test.each([
    ['src/core/scenario.ts', "import type { Kernel } from '../sim/kernel.js';"],
    ['src/kelpie/node.ts', "import {\n  type Kernel,\n} from '../sim/kernel.js';"],
    ['src/kelpie/node.ts', "export * from '../sim/kernel.js';"],
    ['src/kelpie/node.ts', "export { Kernel } from '../sim/kernel.js';"],
    ['src/kelpie/node.ts', "type Late = import('../sim/kernel.js').Kernel;"],
    ['src/kelpie/node.ts', "const late = await import('../sim/kernel.js');"],
    ['src/kelpie/node.ts', "import '../sim/kernel.js';"],
    ['src/kelpie/node.ts', "const quote = /'/; import { Kernel } from '../sim/kernel.js';"],
    ['src/kelpie/node.ts', "import { startNode } from './hosting/start-node.js';"],
    ['src/kelpie/node.ts', "import { realClock } from '../real/clock.js';"],
    ['src/sim/kernel.ts', "import { loss } from '../../faults/network/loss.js';"],
    ['src/races/trial.ts', "import { loss } from '../../faults/network/loss.js';"],
    ['src/real/tcp.ts', "import { Kernel } from '../sim/kernel.js';"],
    ['faults/network/loss.ts', "import { Kernel } from '../../src/sim/kernel.js';"],
    ['invariants/specs/wal/durability.ts', "import { ActorNode } from '../../../src/kelpie/node.js';"],
    ['scenarios/ledger.ts', "import { loss } from '../faults/network/loss.js';"],
    ['scenarios/ledger.ts', "import { simulate } from '../src/sim/simulate.js';"],
    ['reports/terminal.ts', "import { draw } from '../runner/cases/draw.js';"],
    ['reports/explain.ts', "import { SENTENCES } from '../src/kelpie/events/kelpie-events.js';"],
    ['runner/runs/run-case.ts', "import type { Plan } from '../campaigns/storm/plan.js';"],
    ['runner/init/workflow.ts', "import { once } from '../commands/flags.js';"],
    ['runner/commands/bugs.ts', "import { catalogue } from '../../scenarios/kelpie-catalogue.js';"],
    ['runner/cases/draw.ts', "import { simulate } from '../entries/library.js';"],
    ['runner/entries/index.ts', "export * from './library.test.js';"],
    ['runner/runs/run-case.ts', "import { contract } from '../../src/fixtures/disk-contract.js';"],
    ['examples/cache/cache.ts', "import { EXIT } from '../../src/core/run.js';"],
    ['plugins/new-layer.ts', 'export const lost = 1;'],
  ])('a wrong direction in %s: %s', (path, text) => expect(directions(planted(path, text))).toHaveLength(1));

  test.each([
    ['src/core/run.ts', "import type { Micros } from './ports.js';"],
    ['src/kelpie/node.ts', "import { frame } from '../core/frame.js'; // not import { x } from '../sim/kernel.js'"],
    ['src/kelpie/node.ts', "const text = `\nimport x from '../sim/kernel.js'`;"],
    ['src/kelpie/hosting/start-node.ts', "import { realClock } from '../../real/clock.js';"],
    ['scenarios/ledger.ts', "import { type Kernel } from '../src/sim/kernel/kernel.js';"],
    ['runner/entries/index.ts', "export { draw } from '../cases/draw.js';"],
    ['src/sim/kernel.test.ts', "import { loss } from '../../faults/network/loss.js';"],
  ])('but not a right one in %s: %s', (path, text) => expect(directions(planted(path, text))).toEqual(NONE));

  test.each(['import', 'import type'])('an import cycle by %s', (keyword) => {
    const files = [
      ...planted('src/sim/a.ts', `${keyword} { B } from './b.js';`),
      ...planted('src/sim/b.ts', `${keyword} { C } from './c.js';`),
      ...planted('src/sim/c.ts', `${keyword} { A } from './a.js';\n${keyword} { D } from './d.js';`),
      ...planted('src/sim/d.ts', 'export const D = 1;'),
    ];
    expect(cycles(files)).toEqual([
      'src/sim/a.ts -> src/sim/b.ts -> src/sim/c.ts -> src/sim/a.ts is an import cycle; move what its files share into one of its own',
    ]);
    expect(cycles(files.slice(1))).toEqual(NONE);
  });

  test('parts that import each other', () => {
    const files = [...planted('faults/network/loss.ts', "import { delay } from './delay.js';"), ...planted('faults/network/delay.ts', '')];
    const members = files.map(({ path }) => path);
    expect(strangers(files, [members])).toEqual([
      'faults/network/loss.ts imports faults/network/delay.ts; parts of a catalogue must not import each other',
    ]);
  });

  test.each([
    ['src/kelpie/node.ts', "import { readFileSync } from 'node:fs';"],
    ['src/sim/kernel.ts', "import { hostname } from 'os';"],
    ['faults/disk/full.ts', "import type { Buffer } from 'node:buffer';"],
    ['invariants/one.ts', "import { z } from 'zod-like';"],
    ['scenarios/bank.ts', 'const part = await import(name);'],
  ])('a package of the host in %s: %s', (path, text) => expect(packages(planted(path, text))).toHaveLength(1));

  test('but not a pure package, a test, an exception, or another room', () => {
    const right: readonly SourceFile[] = [
      ...planted('src/sim/random.ts', "import { sha256 } from '@noble/hashes/sha2.js';"),
      ...planted('src/kelpie/id.ts', "import { sha256 } from '@noble/hashes/sha2.js';"),
      ...planted('src/sim/kernel.test.ts', "import { test } from 'vitest';"),
      ...planted('src/sim/guard/guard.ts', "import timers from 'node:timers';"),
      ...planted('src/real/files.ts', "import { open } from 'node:fs/promises';"),
    ];
    expect(packages(right)).toEqual(NONE);
  });

  test.each(['globalThis.Date.now()', 'names.sort((a, b) => a.localeCompare(b))', 'count.toLocaleString()', 'new Intl.Collator()'])(
    'a way around the ban on ambient time and chance: %s',
    (text) => expect(ambient(planted('src/kelpie/node.ts', text))).toHaveLength(1),
  );

  test('but not in comments and strings', () => {
    expect(ambient(planted('src/kelpie/node.ts', "// globalThis is not used\nthrow new Error('no globalThis here');"))).toEqual(NONE);
  });

  test('the linter disabled for a line', () => {
    expect(ambient(planted('src/kelpie/node.ts', '// oxlint-disable-next-line\nDate.now();'))).toHaveLength(1);
  });

  test('a part in the wrong file, one that is not registered, one that is registered twice', () => {
    const files = [...planted('faults/disk/full.ts', ''), ...planted('faults/disk/lost.ts', ''), ...planted('faults/fault.ts', '')];
    const full = { kind: 'fault', id: 'disk/full', path: 'faults/disk/full.ts' };
    const moved = { kind: 'fault', id: 'disk/slow', path: 'faults/disk/slow.ts' };
    const isPart = ({ path }: SourceFile): boolean => path.startsWith('faults/disk/');
    expect(parts(files, [full, moved, full], isPart)).toEqual([
      "fault 'disk/slow' must be in faults/disk/slow.ts, the file of its id",
      "fault 'disk/full' is registered twice; remove one of them",
      'faults/disk/lost.ts has a part that is not registered; add it to all.ts or index.ts of its catalogue',
    ]);
  });

  test('an operator that no spec has, or that its configuration does not check', () => {
    const files = [
      ...planted('specs/wal/WAL.tla', '---- MODULE WAL ----\nDurability == TRUE\nUnchecked == TRUE\n===='),
      ...planted('specs/wal/WAL.cfg', 'SPECIFICATION Spec\nINVARIANTS\n  TypeOK\n  Durability\n'),
    ];
    const named = ['WAL!Durability', 'WAL!Unchecked', 'WAL!Missing', 'None!Durability'].map((spec) => ({ id: spec, spec }));
    expect(operators(files, [...named, { id: 'without a spec' }])).toEqual([
      "invariant 'WAL!Unchecked' refers to WAL!Unchecked, which WAL.cfg does not check",
      "invariant 'WAL!Missing' refers to WAL!Missing, and WAL.tla does not define Missing",
      "invariant 'None!Durability' refers to None!Durability, and specs/ has no None.tla",
    ]);
    expect(operators(files, [{ id: 'early', spec: 'Later!Soon' }], ['Later'])).toEqual(NONE);
    expect(operators(files, [], ['WAL'])).toEqual(['WAL.tla exists now; remove it from the list of unwritten modules']);
  });

  test('an invariant of a spec that no run is checked against', () => {
    const files = [
      ...planted('specs/wal/WAL.cfg', 'SPECIFICATION Spec\nINVARIANTS\n  TypeOK\n  Durability\n  Monotonicity\nPROPERTY\n  Liveness\n'),
      ...planted('specs/wal/WAL_Bug.cfg', 'INVARIANT Elsewhere\n'),
    ];
    expect(unjudged(files, [{ spec: 'WAL!Durability' }, {}])).toEqual([
      'specs/wal/WAL.cfg checks Monotonicity, and no file in invariants/ refers to WAL!Monotonicity',
    ]);
  });

  // Joined at run time, so that this file does not violate the rule itself.
  const joined = (...pieces: readonly string[]): string => pieces.join('');
  test.each([
    [joined('see ', '/home', '/someone/kelpie'), 'which exists on one machine only'],
    [joined('cd /work', '/main'), 'which exists on one machine only'],
    [joined('"resolved": "https:', '//mirror.example/yargs.tgz"'), 'mirror.example'],
    [joined('registry=https:', '//mirror.example/npm/'), 'mirror.example'],
    [joined('//mirror.example/:_auth', 'Token=abc'), 'credential'],
  ])('something of one machine: %s', (text, why) => expect(workplace(planted('notes.md', text)).join()).toContain(why));

  test('a release outside the upgrades, but not an address or the version of a package', () => {
    expect(releases(planted('src/kelpie/node.ts', '// Nodes of 0.8.0.')).join()).toContain('names the release 0.8.0');
    expect(releases(planted('runner/stored/case.ts', '// Cases of 0.8.0.'))).toEqual(NONE);
    expect(releases(planted('src/kelpie/node.ts', "['10.0.1.2', '0.1.0.4', 'swim@0.6.0', 0.5]"))).toEqual(NONE);
  });

  test('but not the public registry, or a path inside the project', () => {
    expect(workplace(planted('package-lock.json', '"resolved": "https://registry.npmjs.org/yargs.tgz"'))).toEqual(NONE);
    expect(workplace(planted('notes.md', 'src/work/main.ts, ~/home/x and a/root/b'))).toEqual(NONE);
  });

  test('text in comments and strings is not code', () => {
    expect(withoutComments("a // b\n/* c */ 'd // e'").trim()).toBe("a  \n  'd // e'");
    expect(withoutStrings(`a 'b' "c" // d\n\`\${e}\``)).toBe('a      \n`${e}`');
  });
});

describe("the linter's ban on ambient time and chance", () => {
  const bin = join(dirname(createRequire(import.meta.url).resolve('oxlint/package.json')), 'bin', 'oxlint');
  const lint = (paths: readonly string[], text: string): string => {
    const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-tidy-'));
    try {
      copyFileSync(join(root, '.oxlintrc.json'), join(folder, '.oxlintrc.json'));
      for (const path of paths) {
        mkdirSync(join(folder, posix.dirname(path)), { recursive: true });
        writeFileSync(join(folder, path), text);
      }
      return spawnSync(process.execPath, [bin, '--format', 'unix'], { cwd: folder, encoding: 'utf8' }).stdout;
    } finally {
      rmSync(folder, { recursive: true });
    }
  };

  test.each([
    'Date.now()',
    'new Date()',
    'Math.random()',
    'performance.now()',
    'setTimeout(() => {}, 1)',
    'queueMicrotask(() => {})',
    'process.hrtime()',
    'crypto.randomUUID()',
  ])('finds %s in every pure room', (text) => {
    const paths = LAYERS.filter(({ isPure }) => isPure).map(({ path }) => path.replace(/\/$/, '/planted.ts'));
    const output = lint(paths, `export const planted = ${text};\n`);
    for (const path of paths) expect(output).toMatch(new RegExp(`${path}:.*no-restricted`));
  });

  test('leaves tests, the guard and the other rooms alone', () => {
    const paths = ['src/sim/kernel.test.ts', 'src/sim/guard/guard.ts', 'src/real/clock.ts', 'runner/cases/seed.ts'];
    expect(lint(paths, 'export const planted = Date.now();\n')).not.toContain('no-restricted');
  });
});
