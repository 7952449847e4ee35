/** Packs the checkout as `npm publish` would, without building it again. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

/** Returns the path of the archive. */
export function pack(root: string, destination: string): string {
  const args = ['pack', '--silent', '--ignore-scripts', '--pack-destination', destination];
  const output = execFileSync('npm', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
  return join(destination, output.trim().split('\n').at(-1) ?? '');
}
