/**
 * Rules of this project that no linter has. Each is a function from source files to findings. `tidy.test.ts` applies them to the project,
 * and tests each rule with a violation.
 */
import { posix } from 'node:path';

export interface SourceFile {
  /** From the root of the project, with `/`. */
  readonly path: string;
  readonly text: string;
}

/** A sentence that names the file and the rule. */
export type Finding = string;

interface Import {
  readonly specifier: string;
  /** Path of the imported file; undefined for packages. */
  readonly target: string | undefined;
  readonly typesOnly: boolean;
}

/** What a room may import from this project, beside its own files: paths of files, or of folders with `/` at their end. */
interface Room {
  readonly values: readonly string[];
  readonly types?: readonly string[];
}

const KELPIE_EVENTS = 'src/kelpie-events.ts';
const CLUSTER_EVENTS = 'src/cluster-events.ts';
const CLAIM_EVENTS = 'src/claim-events.ts';
const AUDIT_EVENTS = 'src/audit-events.ts';
const AGENT_EVENTS = 'src/agent-events.ts';
const CLIENT_EVENTS = 'src/client-events.ts';
const REMINDER_EVENTS = 'src/reminder-events.ts';
const SANDBOX_EVENTS = 'src/sandbox-events.ts';
const SIMULATION_EVENTS = 'src/simulation/simulation-events.ts';
const PORTS = 'src/ports.ts';
/** Only `src/ports.ts` imports it, and exports it again. */
const SANDBOX_PORT = 'src/sandbox-port.ts';
const TRACE = 'src/trace.ts';
const RUN = 'src/run.ts';
const FRAME = 'src/frame.ts';
/** What the simulated database and the embedded store share of FoundationDB's client. */
const DATABASE_CLIENT = 'src/database-client/';
const USAGE_ERROR = 'src/usage-error.ts';
const ATTACHED = 'src/attached.ts';
const DISK_TRUST = 'src/disk-trust.ts';
const REPLAY_PROGRESS = 'src/replay-progress.ts';
const PLACED_ACTORS = 'src/placed-actors.ts';
const SEAMS = 'src/sim/seams.ts';
const DEPRECATED_FIELDS = 'src/deprecated/fields.ts';
/** The types of what the simulator runs. */
const CONTRACTS = ['faults/fault.ts', 'invariants/invariant.ts', 'scenarios/scenario.ts'];
const EVERYTHING: Room = { values: [''] };

/** The import rules of ARCHITECTURE.md. The longest matching prefix of a path is its room. */
const ROOMS: Readonly<Record<string, Room>> = {
  'src/ports.ts': { values: [SANDBOX_PORT], types: [DEPRECATED_FIELDS] },
  [SANDBOX_PORT]: { values: [], types: [PORTS] },
  'src/trace.ts': { values: [], types: [PORTS, DEPRECATED_FIELDS] },
  'src/run.ts': { values: [], types: [PORTS, DEPRECATED_FIELDS] },
  'src/kelpie-events.ts': {
    values: [TRACE, CLAIM_EVENTS, CLUSTER_EVENTS, AUDIT_EVENTS, AGENT_EVENTS, CLIENT_EVENTS, REMINDER_EVENTS, SANDBOX_EVENTS],
    types: [PORTS],
  },
  'src/cluster-events.ts': { values: [TRACE], types: [PORTS] },
  [CLAIM_EVENTS]: { values: [TRACE], types: [PORTS] },
  'src/audit-events.ts': { values: [TRACE], types: [PORTS] },
  'src/agent-events.ts': { values: [TRACE], types: [PORTS] },
  'src/client-events.ts': { values: [], types: [PORTS, TRACE] },
  'src/reminder-events.ts': { values: [TRACE], types: [PORTS] },
  [SANDBOX_EVENTS]: { values: [], types: [TRACE] },
  'src/frame.ts': { values: [PORTS] },
  [DATABASE_CLIENT]: { values: [PORTS] },
  [DISK_TRUST]: { values: [], types: [TRACE] },
  [REPLAY_PROGRESS]: { values: [], types: [PORTS, TRACE, KELPIE_EVENTS] },
  [PLACED_ACTORS]: { values: [], types: [TRACE, KELPIE_EVENTS] },
  [USAGE_ERROR]: { values: [] },
  [ATTACHED]: { values: [] },
  'src/optional-package.ts': { values: [USAGE_ERROR] },
  'src/deprecated/fields.ts': { values: [] },
  // Translates the arguments of the public functions.
  'src/deprecated/library.ts': EVERYTHING,
  // Also for simulations in a page, so without the runner.
  'src/definitions.ts': {
    values: ['faults/fault.ts', 'scenarios/scenario.ts', 'src/deprecated/library.ts'],
    types: ['src/', 'invariants/'],
  },
  'src/library.ts': EVERYTHING,
  'src/vitest.ts': EVERYTHING,
  'src/simulation/': {
    values: [
      PORTS,
      TRACE,
      RUN,
      USAGE_ERROR,
      ATTACHED,
      'src/sim/',
      'invariants/histories/',
      'invariants/transactions/transaction.ts',
      ...CONTRACTS,
    ],
  },
  // Contains only the exports of the library.
  'src/index.ts': EVERYTHING,
  'src/kelpie/': { values: [PORTS, TRACE, KELPIE_EVENTS, FRAME] },
  'src/real/': {
    values: [PORTS, FRAME, DATABASE_CLIENT, DEPRECATED_FIELDS, 'src/optional-package.ts', 'src/simulation/host-context.ts'],
    types: ['src/simulation/'],
  },
  // Runs the actors of a user as Kelpie's own scenarios run theirs.
  'src/actor-simulation/': {
    values: [
      PORTS,
      TRACE,
      RUN,
      KELPIE_EVENTS,
      USAGE_ERROR,
      ATTACHED,
      'src/kelpie/',
      'src/simulation/',
      'src/node/',
      'invariants/',
      'scenarios/',
    ],
    types: ['src/'],
  },
  // Runs Kelpie on the real ports.
  'src/hosting/': { values: [PORTS, USAGE_ERROR, 'src/optional-package.ts', 'src/kelpie/', 'src/real/'] },
  'src/sim/': { values: [PORTS, TRACE, RUN, FRAME, DATABASE_CLIENT, USAGE_ERROR, ATTACHED, DEPRECATED_FIELDS], types: CONTRACTS },
  // Adapts Node's own interfaces to the simulator.
  'src/node/': { values: [PORTS, TRACE, RUN, USAGE_ERROR, ATTACHED, 'src/sim/', 'src/simulation/'] },
  'src/contract/': { values: [PORTS, FRAME] },
  'faults/': { values: [PORTS, RUN, SEAMS, 'src/sim/random.ts'] },
  'invariants/': { values: [PORTS, TRACE, RUN, KELPIE_EVENTS, DISK_TRUST, REPLAY_PROGRESS, PLACED_ACTORS, USAGE_ERROR] },
  'scenarios/': { values: [PORTS, TRACE, RUN, KELPIE_EVENTS, ATTACHED, 'src/kelpie/', 'invariants/'], types: ['src/sim/'] },
  'specs/': { values: [PORTS, TRACE, RUN, KELPIE_EVENTS, DISK_TRUST, REPLAY_PROGRESS, PLACED_ACTORS] },
  'reports/': { values: [RUN, TRACE, KELPIE_EVENTS, SIMULATION_EVENTS, DEPRECATED_FIELDS], types: [PORTS] },
  // Runs in a worker of the page, so that a reader can simulate a failure again.
  'reports/page/simulator/': { values: [RUN, TRACE, 'src/', 'reports/', 'faults/', 'scenarios/'] },
  'runner/': EVERYTHING,
  'tools/': EVERYTHING,
  'bench/': EVERYTHING,
  // Imports the package by its name, as a user does.
  'examples/': { values: [] },
};

/** Code that also runs in browsers, with the same results: no `node:` modules, and only `PURE_PACKAGES`. */
const PURE_ROOMS = [
  'src/sim/',
  'src/simulation/',
  'src/kelpie/',
  KELPIE_EVENTS,
  CLUSTER_EVENTS,
  AUDIT_EVENTS,
  AGENT_EVENTS,
  CLIENT_EVENTS,
  REMINDER_EVENTS,
  SANDBOX_EVENTS,
  FRAME,
  ATTACHED,
  DATABASE_CLIENT,
  DISK_TRUST,
  REPLAY_PROGRESS,
  PLACED_ACTORS,
  PORTS,
  SANDBOX_PORT,
  TRACE,
  RUN,
  'faults/',
  'scenarios/',
  'invariants/',
  'specs/',
];
const PURE_PACKAGES = ['@noble/hashes', 'zod', 'fast-check', '@cfworker/json-schema', '@standard-schema/spec'];
/** These files wrap what the other pure files may not use. */
const PURE_EXCEPTIONS = ['src/sim/drain.ts', 'src/sim/rejections.ts', 'src/sim/guard.ts', 'src/sim/guard/'];

/** Tests and their fixtures. */
const isTest = (path: string): boolean => /\.test(?:-d)?\.ts$/.test(path) || /(?:^|\/)fixtures\//.test(path);
const isUnder = (path: string, places: readonly string[]): boolean =>
  places.some((place) => path === place || ((place === '' || place.endsWith('/')) && path.startsWith(place)));
const codeOf = (files: readonly SourceFile[]): SourceFile[] => files.filter(({ path }) => path.endsWith('.ts'));
/** Files without the tests, which may import everything. */
const shipped = (files: readonly SourceFile[]): SourceFile[] => codeOf(files).filter(({ path }) => !isTest(path));

/** Rule: a room imports only what `ROOMS` allows. */
export function directions(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = [];
  for (const file of shipped(files)) {
    const prefix = roomOf(file.path);
    const room = prefix === undefined ? undefined : ROOMS[prefix];
    if (prefix === undefined || room === undefined) {
      if (file.path.includes('/')) findings.push(`${file.path} belongs to no room; add its folder to ROOMS in tidy.ts`);
      continue;
    }
    for (const { specifier, target, typesOnly } of importsOf(file)) {
      if (target === undefined || isUnder(target, [prefix])) continue;
      if (isTest(target) && !isUnder(file.path, ['bench/']))
        findings.push(`${file.path} imports the test ${target}; move the shared code out of the test`);
      else if (target.startsWith('src/contract/')) findings.push(`${file.path} imports ${target}, which only tests may import`);
      else if (
        target.startsWith('runner/') &&
        !isUnder(file.path, ['src/index.ts', 'src/library.ts', 'src/vitest.ts', 'src/deprecated/library.ts', 'bench/', 'tools/'])
      ) {
        findings.push(`${file.path} imports ${target}; no room may import the runner`);
      } else if (!isUnder(target, room.values) && !(typesOnly && isUnder(target, room.types ?? []))) {
        findings.push(
          `${file.path} imports '${specifier}'; ${prefix} may import ${[...room.values, ...(room.types ?? []).map((types) => `types of ${types}`)].join(', ') || 'nothing of this project'}`,
        );
      }
    }
  }
  return findings;
}

/**
 * Rule: no file imports itself through others: not by values anywhere, since a circle makes the order of evaluation matter, and not by types in
 * `src/kelpie/` either. `excepted` are folders whose files may still do so.
 */
export function circles(files: readonly SourceFile[], excepted: readonly string[] = []): Finding[] {
  const code = shipped(files);
  const found = [
    ...circlesOf(code, ({ typesOnly }) => !typesOnly),
    ...circlesOf(
      code.filter(({ path }) => isUnder(path, ['src/kelpie/'])),
      () => true,
    ),
  ];
  const counted = found.filter((circle) => !circle.every((path) => isUnder(path, excepted)));
  const findings = counted.map((circle) => `${circle.join(' -> ')} is a circle of imports; move what its files share into one of its own`);
  const stale = excepted.filter((folder) => !found.some((circle) => circle.every((path) => isUnder(path, [folder]))));
  return [
    ...new Set(findings),
    ...stale.map((folder) => `${folder} has no circle of imports any more; take it off the list of exceptions`),
  ];
}

/** At least one circle of each group of files that reach each other, from a file back to itself. */
function circlesOf(files: readonly SourceFile[], counts: (one: Import) => boolean): readonly (readonly string[])[] {
  const targets = new Map(files.map((file) => [file.path, importsOf(file).flatMap((one) => (counts(one) ? (one.target ?? []) : []))]));
  const found: (readonly string[])[] = [];
  const visited = new Set<string>();
  const visit = (path: string, above: readonly string[]): void => {
    const start = above.indexOf(path);
    if (start >= 0) found.push([...above.slice(start), path]);
    if (visited.has(path)) return;
    visited.add(path);
    for (const target of targets.get(path) ?? []) visit(target, [...above, path]);
  };
  for (const path of targets.keys()) visit(path, []);
  return found;
}

/** Rule: parts of a catalogue do not import each other. `catalogues`: the files of the registered parts of each catalogue. */
export function strangers(files: readonly SourceFile[], catalogues: readonly (readonly string[])[]): Finding[] {
  const findings: Finding[] = [];
  for (const catalogue of catalogues) {
    const members = new Set(catalogue);
    for (const file of codeOf(files)) {
      if (!members.has(file.path)) continue;
      for (const { target } of importsOf(file)) {
        if (target !== undefined && members.has(target))
          findings.push(`${file.path} imports ${target}; parts of a catalogue must not import each other`);
      }
    }
  }
  return findings;
}

/** Rule: pure rooms import only `PURE_PACKAGES`, and no module whose name is computed at run time. */
export function packages(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = [];
  for (const file of pure(files)) {
    for (const { specifier, target } of importsOf(file)) {
      if (target !== undefined) continue;
      if (PURE_PACKAGES.some((name) => specifier === name || specifier.startsWith(`${name}/`))) continue;
      findings.push(`${file.path} imports '${specifier}'; pure rooms may import only the packages ${PURE_PACKAGES.join(', ')}`);
    }
    if (/\bimport\s*\(\s*(?!['"])/.test(withoutComments(file.text))) {
      findings.push(`${file.path} imports a module whose name is computed at run time, which this check cannot follow`);
    }
  }
  return findings;
}

/** Rule: pure rooms do not circumvent the linter's ban on ambient time and chance, and do not depend on the locale. */
export function ambient(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = [];
  for (const file of pure(files)) {
    const code = withoutStrings(file.text);
    const [used] = /\bglobalThis\b|\.localeCompare\b|\.toLocale\w+\b|\bIntl\b/.exec(code) ?? [];
    if (used !== undefined) findings.push(`${file.path} uses ${used}, which differs between machines; use a port instead`);
    if (/\boxlint-disable\b/.test(file.text))
      findings.push(`${file.path} disables the linter, which forbids ambient time and chance; remove that comment`);
  }
  return findings;
}

export interface Registered {
  /** Such as `fault` or `scenario`. */
  readonly kind: string;
  readonly id: string;
  /** The file that must contain it. */
  readonly path: string;
}

/** Rule: every part is in the file of its id, and the part of every file is registered. `isPart` recognises the files of parts. */
export function parts(files: readonly SourceFile[], registered: readonly Registered[], isPart: (file: SourceFile) => boolean): Finding[] {
  const paths = new Set(files.map(({ path }) => path));
  const known = new Set(registered.map(({ path }) => path));
  const twice = registered.filter(({ kind, id }, index) => registered.findIndex((one) => one.kind === kind && one.id === id) !== index);
  return [
    ...registered
      .filter(({ path }) => !paths.has(path))
      .map(({ kind, id, path }) => `${kind} '${id}' must be in ${path}, the file of its id`),
    ...twice.map(({ kind, id }) => `${kind} '${id}' is registered twice; remove one of them`),
    ...shipped(files)
      .filter((file) => isPart(file) && !known.has(file.path))
      .map(({ path }) => `${path} has a part that is not registered; add it to the index of its catalogue`),
  ];
}

/**
 * Rule: every `Module!Operator` of an invariant is defined in the module, and checked by the main configuration of the module. `unwritten`:
 * modules that may still be missing.
 */
export function operators(
  files: readonly SourceFile[],
  named: readonly { readonly id: string; readonly spec?: string }[],
  unwritten: readonly string[] = [],
): Finding[] {
  const findings: Finding[] = [];
  const textOf = (name: string): string | undefined =>
    files.find(({ path }) => path.startsWith('specs/') && posix.basename(path) === name)?.text;
  for (const module of unwritten) {
    if (textOf(`${module}.tla`) !== undefined) findings.push(`${module}.tla exists now; remove it from the list of unwritten modules`);
  }
  for (const { id, spec } of named) {
    if (spec === undefined) continue;
    const [module = '', operator = ''] = spec.split('!');
    if (unwritten.includes(module)) continue;
    const text = textOf(`${module}.tla`);
    if (text === undefined) findings.push(`invariant '${id}' refers to ${spec}, and specs/ has no ${module}.tla`);
    else if (!new RegExp(`^${operator}\\s*==`, 'm').test(text)) {
      findings.push(`invariant '${id}' refers to ${spec}, and ${module}.tla does not define ${operator}`);
    } else if (!checkedBy(textOf(`${module}.cfg`) ?? '').has(operator)) {
      findings.push(`invariant '${id}' refers to ${spec}, which ${module}.cfg does not check`);
    }
  }
  return findings;
}

/**
 * Rule: every invariant in the main configuration of a spec is also checked in runs, so some file in `invariants/` refers to it. `TypeOK`
 * concerns only the model. Other configurations have an underscore in their names.
 */
export function unjudged(files: readonly SourceFile[], named: readonly { readonly spec?: string }[]): Finding[] {
  const judged = new Set(named.map(({ spec }) => spec));
  const findings: Finding[] = [];
  for (const { path, text } of files) {
    const module = /^specs\/[^/]+\/([A-Za-z]+)\.cfg$/.exec(path)?.[1];
    if (module === undefined) continue;
    for (const operator of checkedBy(text, /^INVARIANTS?$/)) {
      if (operator === 'TypeOK' || judged.has(`${module}!${operator}`)) continue;
      findings.push(`${path} checks ${operator}, and no file in invariants/ refers to ${module}!${operator}`);
    }
  }
  return findings;
}

/** The names in these sections of a TLC configuration. */
function checkedBy(configuration: string, sections = /^(?:INVARIANTS?|PROPERTY|PROPERTIES)$/): ReadonlySet<string> {
  const names = new Set<string>();
  let checked = false;
  for (const word of configuration
    .replaceAll(/\\\*.*/g, '')
    .trim()
    .split(/\s+/)) {
    if (/^[A-Z_]{4,}$/.test(word)) checked = sections.test(word);
    else if (checked) names.add(word);
  }
  return names;
}

/** Bound on the lines of a file. Tests may be twice as long. */
export const LINES_MAX = 500;
const boundOf = (path: string): number => (isTest(path) ? 2 * LINES_MAX : LINES_MAX);

/** Rule: no file exceeds the bound. Longer files are recorded with their length, and must not grow. */
export function lengths(files: readonly SourceFile[], recorded: Readonly<Record<string, number>>): Finding[] {
  const findings: Finding[] = [];
  const linesOf = new Map(codeOf(files).map(({ path, text }) => [path, text.split('\n').length - 1]));
  for (const [path, lines] of linesOf) {
    const bound = recorded[path] ?? boundOf(path);
    if (lines > bound) findings.push(`${path} has ${lines} lines, more than ${bound}; split it by subject`);
  }
  for (const path of Object.keys(recorded)) {
    if ((linesOf.get(path) ?? 0) <= boundOf(path)) findings.push(`${path} is within the bound now; remove it from the record`);
  }
  return findings;
}

/** Rule: no file contains a path, a package registry or a credential of somebody's machine. */
export function workplace(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = [];
  for (const { path, text } of files) {
    const [machinePath] = /(?<![\w.~-])\/(?:work|root|home\/[\w.-]+|Users\/[\w.-]+)\/[\w.-]+/.exec(text) ?? [];
    if (machinePath !== undefined) findings.push(`${path} contains ${machinePath}, which exists on one machine only; use a relative path`);
    for (const [, host] of text.matchAll(/(?:"resolved":\s*"|registry\s*=\s*)https?:\/\/([^/"\s]+)/g)) {
      if (host !== 'registry.npmjs.org')
        findings.push(`${path} contains the package registry ${host}, which others cannot reach; use registry.npmjs.org`);
    }
    if (/_auth(?:Token)?\s*=/.test(text)) findings.push(`${path} contains a credential of a package registry; remove it and revoke it`);
  }
  return findings;
}

const pure = (files: readonly SourceFile[]): SourceFile[] =>
  shipped(files).filter(({ path }) => isUnder(path, PURE_ROOMS) && !isUnder(path, PURE_EXCEPTIONS));

function roomOf(path: string): string | undefined {
  const rooms = Object.keys(ROOMS).filter((prefix) => isUnder(path, [prefix]));
  return rooms.sort((a, b) => b.length - a.length)[0];
}

/** All imports and re-exports of a file, including types and dynamic imports. */
function importsOf({ path, text }: SourceFile): Import[] {
  const bare = withoutComments(text);
  const found: Import[] = [];
  const add = (specifier: string, typesOnly: boolean): void => {
    const target = specifier.startsWith('.') ? posix.join(posix.dirname(path), specifier).replace(/\.js$/, '.ts') : undefined;
    found.push({ specifier, target, typesOnly });
  };
  for (const [, keyword, clause = '', specifier = ''] of bare.matchAll(/^\s*(import|export)\b([^'"`;]*?)\bfrom\s*['"]([^'"]+)['"]/gm)) {
    add(specifier, (keyword !== undefined && /^\s+type\b/.test(clause)) || /^\s*\{(?:\s*type\s[^,}]+,?)+\s*\}\s*$/.test(clause));
  }
  for (const [, specifier = ''] of bare.matchAll(/^\s*import\s*['"]([^'"]+)['"]/gm)) add(specifier, false);
  for (const [, specifier = ''] of bare.matchAll(/\bimport\s*\(\s*['"]([^'"]+)['"]/g)) add(specifier, false);
  return found;
}

/** Replaces comments with spaces, but not text in strings that looks like a comment. */
export const withoutComments = (text: string): string => text.replace(TOKENS, (token) => (token.startsWith('/') ? ' ' : token));

/** Replaces comments and strings with spaces, but not templates, because they may contain code. */
export const withoutStrings = (text: string): string => text.replace(TOKENS, (token) => (token.startsWith('`') ? token : ' '));

const TOKENS = /\/\/[^\n]*|\/\*[\s\S]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/g;
