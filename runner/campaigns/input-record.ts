/**
 * The files and environment variables that the runs of a storm or a search have read, each with a digest. A result from before a change
 * would be a false pass, so `--resume` compares them.
 */
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { formatOf } from '../../reports/own-mark.js';
import { isWithin } from '../../src/node/loader/places.js';
import { isPackaged } from '../../src/node/loader/resolution.js';
import { adoptInputs, takeInputs } from '../../src/node/real-inputs.js';
import { digestOf } from '../../src/servers/schema/inputs.js';
import { withoutOwnVersion } from './queue/code.js';
import { bundledFiles } from '../cases/bundle.js';
import { sourceFiles } from '../cases/simulation-files.js';
import { packageRoot } from '../tla/model-checkers/package-root.js';
import { unwritten } from '../files/write-whole.js';

export const INPUTS_FILE = 'inputs.jsonl';
/** Enough to notice a change. The directory of a storm is shared, and values may be secrets. */
const DIGEST_LENGTH = 8;
/** Compilers, Node and the checker of specs read these without telling. */
const READ_BY_TOOLS = /(?:\.(?:tla|cfg)|[\\/](?:package|[tj]sconfig[\w.-]*)\.json)$/;
const LOCK_FILE = /(?:package-lock\.json|pnpm-lock\.yaml|yarn\.lock)$/;
/** A shell or a package manager sets these again for each command. */
const OF_COMMAND = /^(?:_|SHLVL|OLDPWD|npm_.*)$/;

/** The keys are `file PATH`, relative to the project, and `variable NAME`. An empty digest stands for something that is absent. */
type Entries = Readonly<Record<string, string>>;

export interface Change {
  /** As `'app.js'` or `the variable MODE`. */
  readonly what: string;
  /** An upgrade of kelpie-dst may explain it. */
  readonly isOfPackages: boolean;
}

const short = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, DIGEST_LENGTH);

/** The user's modules that this thread has bundled. */
export const ownModules = (): readonly string[] => [...bundledFiles()].filter((path) => !isPackaged(path) && existsSync(path));

/** The modules of a simulation run on the real `process.env`, so every variable that they name counts. */
export function namedVariables(): readonly string[] {
  const words = new Set(ownModules().flatMap((path) => readFileSync(path, 'utf8').match(/\b[A-Za-z]\w+/g) ?? []));
  return Object.keys(process.env)
    .filter((name) => words.has(name) && !OF_COMMAND.test(name))
    .sort();
}

export class InputRecord {
  readonly #path: string;
  readonly #project: string;
  readonly #entries = new Map<string, string>();

  constructor(directory: string, project: string) {
    this.#path = join(directory, INPUTS_FILE);
    this.#project = project;
  }

  /** False if the storm has recorded none. */
  get exists(): boolean {
    return existsSync(this.#path);
  }

  /** Call it after loading the project. Throws UsageError. */
  begin(): void {
    writeFileSync(this.#path, '');
    adoptInputs({ paths: [...bundledFiles(), ...this.#readByTools()], variables: namedVariables() });
    this.update();
  }

  /** Call it after loading the project. Returns what has changed, the project's own files first. */
  resume(): Change | undefined {
    const text = readFileSync(this.#path, 'utf8');
    // A command that was killed may have left half a line, whose results were not stored either.
    const whole = text.slice(0, text.lastIndexOf('\n') + 1);
    if (whole !== text) writeFileSync(this.#path, whole);
    for (const line of whole.split('\n').slice(0, -1)) {
      const { format: _, ...entries } = JSON.parse(line) as Entries;
      for (const [key, digest] of Object.entries(entries)) this.#entries.set(key, digest);
    }
    const unset = namedVariables().map((name) => `variable ${name}`);
    const changes = [...new Set([...this.#entries.keys(), ...unset])]
      .filter((key) => this.#digestNow(key) !== (this.#entries.get(key) ?? ''))
      .map(changeOf);
    return changes.find(({ isOfPackages }) => !isOfPackages) ?? changes[0];
  }

  /** Call it before storing results. Adds what this thread has read or adopted. Throws UsageError. */
  update(): void {
    const { paths, variables } = takeInputs();
    const keys = [
      ...paths.filter((path) => !this.#isOfTool(path)).map((path) => `file ${relative(this.#project, path)}`),
      ...variables.filter((name) => !OF_COMMAND.test(name)).map((name) => `variable ${name}`),
    ];
    const added = [...new Set(keys)].filter((key) => !this.#entries.has(key)).map((key) => [key, this.#digestNow(key)] as const);
    if (added.length === 0) return;
    for (const [key, digest] of added) this.#entries.set(key, digest);
    try {
      appendFileSync(this.#path, `${JSON.stringify({ ...formatOf('inputs'), ...Object.fromEntries(added) })}\n`);
    } catch (error) {
      throw unwritten(this.#path, 'inputs of the runs', error);
    }
  }

  #readByTools(): readonly string[] {
    try {
      return sourceFiles((path) => READ_BY_TOOLS.test(path) || LOCK_FILE.test(path), this.#project);
    } catch {
      // The project is too large to search.
      return [join(this.#project, 'package.json')];
    }
  }

  /** The version of kelpie-dst is compared by itself. */
  #isOfTool(path: string): boolean {
    return isWithin(path, packageRoot()) && !(isWithin(path, this.#project) && isWithin(this.#project, packageRoot()));
  }

  #digestNow(key: string): string {
    const name = key.slice(key.indexOf(' ') + 1);
    if (key.startsWith('variable ')) return process.env[name] === undefined ? '' : short(`${name}=${process.env[name]}`);
    const path = resolve(this.#project, name);
    if (basename(path) === 'package.json' && existsSync(path))
      return short(withoutOwnVersion({ name, text: readFileSync(path, 'utf8') }).text);
    return digestOf(path).slice(0, DIGEST_LENGTH);
  }
}

function changeOf(key: string): Change {
  const name = key.slice(key.indexOf(' ') + 1);
  if (key.startsWith('variable ')) return { what: `the variable ${name}`, isOfPackages: false };
  return { what: `'${name}'`, isOfPackages: isPackaged(`/${name}`) || LOCK_FILE.test(name) };
}
