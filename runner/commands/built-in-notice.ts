/** A pass of a built-in scenario says nothing about the user's system, so a command that falls back to one says that first. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { findProject, loadProject, type Project, type ProjectPlace } from '../cases/project.js';
import { isClone } from '../cases/simulation-files.js';
import { printError, printText } from '../output/print.js';

/** Only in a user's project. With `json`, the line goes to stderr, so that stdout stays one document. */
export function printBuiltInNotice(line: string, json: boolean): void {
  if (isClone() || !existsSync(join(projectFolder(process.cwd()), 'package.json'))) return;
  if (json) printError(line);
  else printText(`${line}\n`);
}

/** Prints the notice if no scenario was named and the project has none. */
export function noticeFallback({ named, modules }: ProjectPlace, json: boolean): void {
  if (modules.length > 0 || (named !== undefined && named !== 'all')) return;
  printBuiltInNotice(
    "No simulations found (*.sim.* files): using the built-in scenarios, not your code. 'npx kelpie-dst init' writes a first one.",
    json,
  );
}

/** `openProject` with the notice. */
export async function openWithNotice(named: ProjectPlace['named'], json: boolean): Promise<Project> {
  const place = await findProject(named);
  noticeFallback(place, json);
  return loadProject(place);
}
