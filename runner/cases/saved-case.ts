/** Reads a case file for `replay`, `shrink` and `spec trace`, and checks that the case can run. */
import { UsageError } from '../../src/core/usage-error.js';
import { shellCommand } from '../../reports/shell-command.js';
import { isModulePath } from './bundle.js';
import { checkCase } from './case-check.js';
import type { CaseFile } from './case.js';
import { readCaseFile } from './case-file.js';
import { moduleCandidates } from './case-module.js';
import { findProject, loadProject, openProject, type Project } from './project.js';
import { DEFAULT_SCENARIO } from './built-in.js';

export interface SavedCase {
  readonly file: CaseFile;
  readonly project: Project;
}

/**
 * Throws UsageError, which names the file and the mistake, when the file cannot be read or the case cannot run.
 * @param named the module that has the scenario, where the reader names one.
 */
export async function readSavedCase(path: string, named?: string): Promise<SavedCase> {
  const file = await readCaseFile(path);
  const project = named === undefined ? await projectOfCase(path, file) : await openFor(file, named);
  try {
    checkCase(file.case, project.catalogue);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(
      `the case in '${path}' cannot run: ${error.message}\nCorrect it in the file; if another version of kelpie-dst saved it, find the failure again with 'kelpie-dst storm --out DIR'`,
    );
  }
  return { file, project };
}

/** Of a module with several simulations, only that of the case is prepared: preparing is a run, and another one may hang or be refused. */
async function openFor(file: CaseFile, named: string): Promise<Project> {
  const place = await findProject([named]);
  if (!isModulePath(named)) return loadProject(place);
  return loadProject({ ...place, modules: place.modules.map((module) => ({ only: [file.case.scenario], ...module })) });
}

const hasScenario = ({ catalogue }: Project, file: CaseFile): boolean => catalogue.scenarios.some(({ id }) => id === file.case.scenario);

/** Throws UsageError unless exactly one module of the project fits. */
async function projectOfCase(path: string, file: CaseFile): Promise<Project> {
  // A test saves its own command where `replay` has no module to load.
  if (file.module === undefined && file.reproduce.startsWith('KELPIE_SEED=')) {
    throw new UsageError(
      `only the test that saved '${path}' can run it, because that test defines the simulation or sets timeoutMs, crashesMax, invariants or specs. Run that test with KELPIE_CASE=${shellCommand([path])}, add the file to its option keep, or export the simulation with these options from another file and name it by --scenario FILE`,
    );
  }
  if (file.module === undefined) return openProject([DEFAULT_SCENARIO]);
  const remedy = 'name the module that has its scenario by --scenario FILE';
  let withoutScenario: Project | undefined;
  for (const candidates of moduleCandidates(path, file.module, file)) {
    const projects: Project[] = [];
    for (const candidate of candidates) projects.push(await openFor(file, candidate));
    const [first, ...others] = projects.filter((project) => hasScenario(project, file));
    if (first !== undefined && others.length > 0) {
      const modules = [first, ...others].map((project) => project.moduleOf(file.case.scenario));
      throw new UsageError(`'${path}' needs the code of '${file.module}', which may be ${modules.join(' or ')}; ${remedy}`);
    }
    if (first !== undefined) return first;
    withoutScenario ??= projects[0];
  }
  // The check of the case then names the missing scenario.
  if (withoutScenario !== undefined) return withoutScenario;
  throw new UsageError(`'${path}' needs the code of '${file.module}', which is not in this project; ${remedy}`);
}
