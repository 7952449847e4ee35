/** The last step of the build: stores what `--help` and `list` print. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { listingsOf } from '../runner/commands/list.js';
import { PREPARED_FILE } from '../runner/commands/prepared-output.js';

const commandLine = fileURLToPath(new URL('../runner/commands/command-line.js', import.meta.url));
const help = execFileSync(process.execPath, [commandLine, '--help'], { encoding: 'utf8' });
writeFileSync(PREPARED_FILE, JSON.stringify([[['--help'], help], ...listingsOf(catalogue)]));
