/**
 * Rules of this project that no linter has. Each is a function from source files to findings. `tidy.test.ts` applies them to the project,
 * and tests each rule with a violation.
 */
import { posix } from 'node:path';
import { importsOf, type SourceFile } from './imports.js';
import { CORE, EXCEPTIONS, LAYERS, type Layer } from './layers.js';

/** A sentence that names the file and the rule. */
export type Finding = string;

const PURE_PACKAGES = [
  '@noble/hashes',
  'seedrandom',
  'zod',
  'fast-check',
  'fastest-levenshtein',
  '@cfworker/json-schema',
  '@standard-schema/spec',
  'openai',
];
/** These files wrap what the other pure files may not use. */
const PURE_EXCEPTIONS = ['src/sim/kernel/drain.ts', 'src/sim/kernel/rejections.ts', 'src/sim/guard/'];

/** Tests and their fixtures. */
const isTest = (path: string): boolean => /\.test(?:-d)?\.ts$/.test(path) || /(?:^|\/)fixtures\//.test(path);
const isUnder = (path: string, places: readonly string[]): boolean =>
  places.some((place) => path === place || (place.endsWith('/') && path.startsWith(place)));
const codeOf = (files: readonly SourceFile[]): SourceFile[] => files.filter(({ path }) => path.endsWith('.ts'));
/** Files without the tests, which may import everything. */
const shipped = (files: readonly SourceFile[]): SourceFile[] => codeOf(files).filter(({ path }) => !isTest(path));

/** Rule: a file imports only what its layer may, and never from a layer above. */
export function directions(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = [];
  for (const file of shipped(files)) {
    const layer = layerOf(file.path);
    if (layer === undefined) {
      if (file.path.includes('/')) findings.push(`${file.path} belongs to no layer; add its directory to tools/layers.ts`);
      continue;
    }
    const { imports, types = [] } = layer;
    const values = layer.path === 'examples/' ? imports : [CORE, ...imports];
    for (const { specifier, target, typesOnly } of importsOf(file)) {
      if (target === undefined || EXCEPTIONS.some((one) => one.path === file.path && one.target === target)) continue;
      const other = layerOf(target);
      if (isTest(target) && layer.path !== 'bench/') {
        findings.push(`${file.path} imports the test support ${target}; move the shared code out of it`);
      } else if (other !== undefined && LAYERS.indexOf(other) > LAYERS.indexOf(layer)) {
        findings.push(`${file.path} imports ${target} from a layer above it; move what it needs down, or pass it in`);
      } else if (other !== layer && !isUnder(target, values) && !(typesOnly && isUnder(target, types))) {
        const allowed = [...values, ...types.map((one) => `types of ${one}`)].join(', ') || 'nothing of this project';
        findings.push(`${file.path} imports '${specifier}'; ${layer.path} may import ${allowed}`);
      }
    }
  }
  return findings;
}

/** Rule: no file imports itself through others, not even by types. Reports at least one cycle of each group of files that reach each other. */
export function cycles(files: readonly SourceFile[]): Finding[] {
  const targets = new Map(shipped(files).map((file) => [file.path, importsOf(file).flatMap(({ target }) => target ?? [])]));
  const found = new Set<Finding>();
  const visited = new Set<string>();
  const visit = (path: string, above: readonly string[]): void => {
    const start = above.indexOf(path);
    if (start >= 0)
      found.add(`${[...above.slice(start), path].join(' -> ')} is an import cycle; move what its files share into one of its own`);
    if (visited.has(path)) return;
    visited.add(path);
    for (const target of targets.get(path) ?? []) visit(target, [...above, path]);
  };
  for (const path of targets.keys()) visit(path, []);
  return [...found];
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

/** Rule: pure layers import only `PURE_PACKAGES`, and no module whose name is computed at run time. */
export function packages(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = [];
  for (const file of pure(files)) {
    for (const { specifier, target } of importsOf(file)) {
      if (specifier === undefined) {
        findings.push(`${file.path} imports a module whose name is computed at run time, which this check cannot follow`);
      } else if (target === undefined && !PURE_PACKAGES.some((name) => specifier === name || specifier.startsWith(`${name}/`))) {
        findings.push(`${file.path} imports '${specifier}'; pure layers may import only the packages ${PURE_PACKAGES.join(', ')}`);
      }
    }
  }
  return findings;
}

/** Rule: pure layers do not circumvent the linter's ban on ambient time and chance, and do not depend on the locale. */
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
      .map(({ path }) => `${path} has a part that is not registered; add it to all.ts or index.ts of its catalogue`),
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

/** They upgrade stored data. */
const UPGRADES = ['runner/stored/', 'src/kelpie/storage/upgrade.ts'];
/** They name versions of PGlite. */
const OF_OTHER_PACKAGES = ['src/servers/postgres/'];

/** Rule: only the code that upgrades stored data names a release. The rest knows today's form alone. */
export function releases(files: readonly SourceFile[]): Finding[] {
  return shipped(files).flatMap(({ path, text }) => {
    const [release] = /(?<![\w.@^~/-])0\.[1-9]\d?\.\d+(?!\.?\d)/.exec(text) ?? [];
    if (release === undefined || isUnder(path, [...UPGRADES, ...OF_OTHER_PACKAGES])) return [];
    return [`${path} names the release ${release}; upgrade its data in ${UPGRADES.join(' or ')}, and describe only today's form here`];
  });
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
  shipped(files).filter(({ path }) => layerOf(path)?.isPure === true && !isUnder(path, PURE_EXCEPTIONS));

/** The longest path first. */
const PLACES = LAYERS.flatMap((layer) => [layer.path, ...(layer.alsoHas ?? [])].map((place) => ({ place, layer }))).sort(
  (a, b) => b.place.length - a.place.length,
);

const layerOf = (path: string): Layer | undefined => PLACES.find(({ place }) => isUnder(path, [place]))?.layer;

/** Replaces comments with spaces, but not text in strings that looks like a comment. */
export const withoutComments = (text: string): string => text.replace(TOKENS, (token) => (token.startsWith('/') ? ' ' : token));

/** Replaces comments and strings with spaces, but not templates, because they may contain code. */
export const withoutStrings = (text: string): string => text.replace(TOKENS, (token) => (token.startsWith('`') ? token : ' '));

const TOKENS = /\/\/[^\n]*|\/\*[\s\S]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/g;
