/** The programs behind the scripts of a package.json, as far as their words show: how a service starts, and how it migrates. */
import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isPackaged } from '../../src/node/loader/resolution.js';
import { manifestIn } from './service-packages.js';
import { installedAt } from '../../src/node/loader/project-folder.js';

/** A command that Node runs. */
export interface ScriptProgram {
  /** Absolute. */
  readonly path: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

const TOKEN = /&&|\|\|?|;|(?:"[^"]*"|'[^']*'|[^\s"';&|])+/g;
const SEPARATOR = /^(?:&&|\|\|?|;)$/;
const ASSIGNMENT = /^(\w+)=(.*)$/s;
/** They run the rest of their words. */
const WRAPPERS = /^(?:cross-env|env|exec|npx)$/;
const MANAGERS = /^(?:npm|pnpm|yarn)$/;
const RUNTIMES = /^(?:node|nodemon|tsx|ts-node(?:-dev|-esm)?)$/;
const PRELOAD = /^(?:-r|--require|--import)$/;
const WITH_VALUE = /^(?:-r|--require|--import|--(?:experimental-)?loader|--env-file|-C|--conditions|-P|--project|--tsconfig|--ext)$/;
const ENDINGS = ['', '.js', '.ts', '.mjs', '.cjs', '/index.js', '/index.ts'];
const MIGRATES = /migrat/i;
const NOT_FORWARD = /create|generate|make|new|down|rollback|undo|revert|reset|fresh|status|show|list|check|test|seed|\bdev\b/i;
/** They work through a native program. Their migrations are SQL files. */
const NATIVE_TOOLS = /[\\/]node_modules[\\/](?:prisma|drizzle-kit|dbmate|@ariga[\\/]atlas|supabase)[\\/]/;
const NESTING_MAX = 5;

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

function commandsIn(script: string): readonly (readonly string[])[] {
  const commands: string[][] = [[]];
  for (const token of script.match(TOKEN) ?? []) {
    if (SEPARATOR.test(token)) commands.push([]);
    else commands.at(-1)?.push(token.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'));
  }
  return commands;
}

/** A project that is not built yet has the source of its entry. */
function moduleAt(project: string, given: string): string | undefined {
  const source = given.replace(/^(?:\.\/)?(?:dist|build)\/(?:src\/)?/, 'src/').replace(/\.[cm]?js$/, '');
  return [given, source].flatMap((name) => ENDINGS.map((ending) => resolve(project, name + ending))).find(isFile);
}

/** The file that a dependency has for this command. `node_modules/.bin` may have a shell script instead. */
function binaryOf(project: string, command: string): string | undefined {
  const { dependencies, devDependencies } = manifestIn(project);
  for (const name of Object.keys({ ...dependencies, ...devDependencies })) {
    const directory = installedAt(name, project);
    if (directory === undefined) continue;
    const { bin } = manifestIn(directory);
    const file = typeof bin === 'string' ? (name.split('/').at(-1) === command ? bin : undefined) : bin?.[command];
    if (typeof file !== 'string') continue;
    // The real path of a link has the version in it.
    return [join(project, 'node_modules', name, file), join(directory, file)].find(isFile);
  }
  return undefined;
}

function ofRuntime(project: string, words: readonly string[], env: ScriptProgram['env']): readonly ScriptProgram[] {
  const rest = words[0] === 'watch' ? words.slice(1) : [...words];
  const preloads: string[] = [];
  while (rest[0]?.startsWith('-') === true) {
    const [flag = '', joined] = (rest.shift() ?? '').split(/=(.*)/s);
    const value = joined ?? (WITH_VALUE.test(flag) ? rest.shift() : undefined);
    if (PRELOAD.test(flag) && value !== undefined) preloads.push(`${flag} ${value.includes(' ') ? `"${value}"` : value}`);
  }
  const [given, ...args] = rest;
  const path = given === undefined ? undefined : moduleAt(project, given);
  const options = [env['NODE_OPTIONS'] ?? [], preloads].flat().join(' ');
  return path === undefined ? [] : [{ path, args, env: options === '' ? env : { ...env, NODE_OPTIONS: options } }];
}

function ofCommand(project: string, words: readonly string[], env: ScriptProgram['env'], depth: number): readonly ScriptProgram[] {
  const [first = '', ...rest] = words;
  const next = (others: readonly string[], more = env): readonly ScriptProgram[] => ofCommand(project, others, more, depth);
  const [, name, value = ''] = ASSIGNMENT.exec(first) ?? [];
  // What the shell would expand is not known here.
  if (name !== undefined) return next(rest, value.includes('$') ? env : { ...env, [name]: value });
  if (WRAPPERS.test(first)) return next(rest);
  if (first === 'dotenv' && rest.includes('--')) return next(rest.slice(rest.indexOf('--') + 1));
  if (RUNTIMES.test(first)) return ofRuntime(project, rest, env);
  if (MANAGERS.test(first)) {
    const [script = '', ...args] = rest.filter((word, at) => word !== '--' && !(at === 0 && /^(?:run|run-script|exec)$/.test(word)));
    const programs = programsOf(project, script, depth + 1);
    if (programs.length === 0) return first === 'npm' && rest[0] !== 'exec' ? [] : next([script, ...args]);
    return programs.map((one) => ({
      ...one,
      env: { ...env, ...one.env },
      args: one === programs.at(-1) ? [...one.args, ...args] : one.args,
    }));
  }
  const path = first.includes('/') ? moduleAt(project, first) : binaryOf(project, first);
  return path === undefined || path.endsWith('.sh') ? [] : [{ path, args: rest, env }];
}

function programsOf(project: string, name: string, depth = 0): readonly ScriptProgram[] {
  const script = manifestIn(project).scripts?.[name];
  if (typeof script !== 'string' || depth > NESTING_MAX) return [];
  return commandsIn(script).flatMap((words) => ofCommand(project, words, {}, depth));
}

/** The last program of each script that starts the service. Where there is a `start:prod`, as in NestJS, `start` is for development. */
export const startPrograms = (project: string): readonly ScriptProgram[] =>
  ['start:prod', 'start'].flatMap((name) => programsOf(project, name).slice(-1));

/** What migrates before the start, or else the script for that. Undefined if there is none, or it cannot run as a host. */
export function migrationProgram(project: string): ScriptProgram | undefined {
  const beforeStart = [...programsOf(project, 'prestart'), ...programsOf(project, 'start').slice(0, -1)];
  const isMigration = ({ path, args }: ScriptProgram): boolean => MIGRATES.test([path.slice(project.length), ...args].join(' '));
  const names = Object.keys({ ...manifestIn(project).scripts }).filter((name) => MIGRATES.test(name) && !NOT_FORWARD.test(name));
  const scripted = names.filter((name) => !/^(?:pre|post)/.test(name)).flatMap((name) => programsOf(project, name).slice(-1));
  // Without an action, the script only abbreviates the tool.
  const found = [...beforeStart.filter(isMigration), ...scripted].find(({ path, args }) => args.length > 0 || !isPackaged(path));
  return found === undefined || NATIVE_TOOLS.test(found.path) ? undefined : found;
}
