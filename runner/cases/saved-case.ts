/** Reads a case file for `replay`, `shrink` and `spec trace`, and checks that the case can run. */
import { UsageError } from '../../src/core/usage-error.js';
import { checkCase } from './case-check.js';
import type { CaseFile } from './case.js';
import { readCaseFile } from './case-file.js';
import { type Project, projectOfCase } from './project.js';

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
  const project = await projectOfCase(path, file.module, named);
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
