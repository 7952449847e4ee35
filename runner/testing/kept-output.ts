/** What the hosts of a failing test have printed. Its message has the last lines, and a file has all. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { lastLines, outputLines } from '../../reports/logs.js';
import { shortDigest } from '../../src/core/failure-identity.js';
import type { Printed } from '../../src/core/printed-output.js';
import type { Run } from '../../src/core/run.js';
import { messageOf } from '../../src/core/values.js';
import { projectFolder } from '../../src/node/loader/project-folder.js';

/** Returns the lines for the message. A file that cannot be written does not hide the failure. */
export async function offerOutput(output: readonly Printed[], { scenario, seed }: Run, testFile: string): Promise<readonly string[]> {
  const lines = outputLines(output);
  const path = join(projectFolder(dirname(testFile)), '.kelpie-dst', 'logs', `${scenario}-${shortDigest([testFile, seed])}.log`);
  const shown = lastLines(lines, `all are in ${relative(process.cwd(), path)}`);
  if (shown === lines) return lines;
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, `${lines.join('\n')}\n`);
    return shown;
  } catch (error) {
    return lastLines(lines, `the others could not be saved (${messageOf(error)})`);
  }
}
