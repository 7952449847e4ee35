/** How a case file names the module of its scenario, and how that module is found again after the file was moved. */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import type { CaseFile } from './case.js';
import { sourceFiles } from './simulation-files.js';
import { flagWords, pathWord, toolCommand } from '../../reports/shell-command.js';

type ModuleFields = Pick<CaseFile, 'module' | 'moduleInProject'>;

export const slashed = (path: string): string => path.replaceAll(sep, '/');

function isInProject(file: string): boolean {
  const inside = relative(projectFolder(process.cwd()), file);
  return !inside.startsWith(`..${sep}`) && !isAbsolute(inside);
}

/** The fields of the case file at `path` that name the module of its scenario. */
export function moduleFor(path: string, { moduleOf }: { moduleOf(id: string): string | undefined }, scenario: string): ModuleFields {
  const module = moduleOf(scenario);
  if (module === undefined) return {};
  return {
    module: slashed(relative(dirname(resolve(path)), module)),
    ...(isInProject(module) ? { moduleInProject: slashed(relative(projectFolder(process.cwd()), module)) } : {}),
  };
}

/** `replay` loads a module outside the project only if the command names it. */
export const moduleWordsOf = (module: string | undefined): readonly string[] =>
  flagWords('scenario', module === undefined || isInProject(module) ? undefined : module);

/** The command that replays a case file. */
export const replayCommandOf = (path: string, module: string | undefined): string =>
  toolCommand('replay', pathWord(path), ...moduleWordsOf(module));

/** Where the module was when the file was saved, according to the command in it. Files without `moduleInProject` have no other record. */
function placesInCommand(reproduce: string, module: string): readonly string[] {
  const [, saved] = /^npx kelpie-dst replay (.+)$/.exec(reproduce) ?? [];
  const [, named] = / --scenario (.+?)(?:#.*)? --seed /.exec(reproduce) ?? [];
  return [...(saved === undefined ? [] : [`${dirname(saved)}/${module}`]), ...(named === undefined ? [] : [named])];
}

/**
 * Groups of files that may be the module, the most likely group first. A case may come from anywhere, so all of them are in the project in
 * which the command runs.
 */
export function* moduleCandidates(path: string, module: string, { moduleInProject, reproduce }: CaseFile): Generator<readonly string[]> {
  const beside = resolve(dirname(path), module);
  const roots = [projectFolder(dirname(resolve(path))), projectFolder(process.cwd()), process.cwd()];
  const ending = `/${moduleInProject ?? module.replace(/^(?:\.\.?\/)+/, '')}`;
  const hasEnding = (file: string): boolean => slashed(file).endsWith(ending);
  const recorded = moduleInProject === undefined ? placesInCommand(reproduce, module) : [moduleInProject];
  const places = recorded.flatMap((place) => roots.map((root) => resolve(root, place))).filter(hasEnding);
  const isUnmoved = places.includes(beside);
  for (const file of new Set([...(isUnmoved ? [beside] : []), ...places, beside])) if (isInProject(file) && existsSync(file)) yield [file];
  yield sourceFiles(hasEnding);
}
