/**
 * Runs the programs of a root node as another user. Even when a user namespace gives it another number, root owns the settings of the kernel and
 * the files of root, and has no limit on processes. So bubblewrap builds the sandbox as root, in a namespace that also has the real user `nobody`, and the command becomes that
 * user before the program starts.
 */
import type { ChildProcess } from 'node:child_process';
import { statSync } from 'node:fs';
import { lchown, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';

/** A user that owns nothing. */
export const NOBODY = 65_534;
const ID_MAP = `0 0 1\n${NOBODY} ${NOBODY} 1\n`;
const INFO_FD = 3;
const BLOCK_FD = 4;

/** Arguments of bubblewrap, which then waits for `mapUsers`. The change of the user drops both capabilities. */
export const OTHER_USER_OPTIONS: readonly string[] = [
  ...['--unshare-user', '--info-fd', String(INFO_FD), '--userns-block-fd', String(BLOCK_FD)],
  ...['--cap-add', 'CAP_SETUID', '--cap-add', 'CAP_SETGID'],
];
/** Goes before the command. */
export const BECOME_OTHER_USER: readonly string[] = [
  'setpriv',
  `--reuid=${NOBODY}`,
  `--regid=${NOBODY}`,
  '--clear-groups',
  '--inh-caps=-all',
];

/** Whether this process is root for the kernel, and not only in a rootless container, where the files of the kernel belong to somebody else. */
export const isRealRoot = (): boolean => process.getuid?.() === 0 && statSync('/proc/sys', { throwIfNoEntry: false })?.uid === 0;

/** Gives a new home to the user. It comes last, so no program has run in a home that still belongs to root. */
export async function handOver(home: string): Promise<void> {
  if ((await stat(home)).uid === NOBODY) return;
  for (const path of await readdir(home, { recursive: true })) await lchown(join(home, path), NOBODY, NOBODY);
  await lchown(home, NOBODY, NOBODY);
}

/** Adds both users to the namespace that bubblewrap has made, and lets it continue. */
export async function mapUsers(bubblewrap: ChildProcess): Promise<void> {
  const [info, block] = [bubblewrap.stdio[INFO_FD], bubblewrap.stdio[BLOCK_FD]] as [Duplex, Duplex]; // both are pipes
  block.on('error', () => undefined).resume();
  const made = (await json(info).catch(() => undefined)) as { readonly 'child-pid': number } | undefined;
  // Bubblewrap has failed, and says why itself.
  if (made === undefined) return;
  for (const map of ['uid_map', 'gid_map']) await writeFile(`/proc/${made['child-pid']}/${map}`, ID_MAP);
  block.end('\n');
}
