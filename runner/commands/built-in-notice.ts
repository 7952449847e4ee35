/** A pass of a built-in scenario says nothing about the user's system, so a command that falls back to one says that first. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { findProject, loadProject, type Project, type ProjectPlace } from '../cases/project.js';
import { isClone } from '../cases/simulation-files.js';
import { printError, printText } from '../output/print.js';
import { configFile } from '../cases/config-file.js';
import { shellCommand } from '../../reports/shell-command.js';

/** Only in a user's project. With `json`, the line goes to stderr, so that stdout stays one document. */
export function printBuiltInNotice(line: string, json: boolean): void {
  if (isClone() || !existsSync(join(projectFolder(process.cwd()), 'package.json'))) return;
  printNotice(line, json);
}

function printNotice(line: string, json: boolean): void {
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

/**
 * For a command that takes one scenario. Where neither a flag nor a config chooses among several simulations, it runs a built-in scenario, as
 * scripts from before 0.3.0 expect.
 */
export async function placeOfOne(place: ProjectPlace, json: boolean): Promise<ProjectPlace> {
  if (place.named !== undefined || configFile() !== undefined) return place;
  const { scenarios, flagsOf } = await loadProject(place);
  if (scenarios.length === 1) return place;
  const choices = scenarios.map(({ id }) => shellCommand(flagsOf(id))).join(', or ');
  const line = `The project has ${scenarios.length} simulations: using the built-in scenarios, not your code. Choose one with ${choices}`;
  printNotice(line, json);
  return findProject('built-in');
}

/** `openWithNotice` for a command that takes one scenario. */
export async function openOneWithNotice(named: ProjectPlace['named'], json: boolean): Promise<Project> {
  const place = await findProject(named);
  noticeFallback(place, json);
  return loadProject(await placeOfOne(place, json));
}
