/**
 * Starts a program without the descriptors of the node. Node.js marks its own as close-on-exec, but native code such as LMDB does not, and
 * `spawn` cannot close them. So a shell closes them before anything else runs.
 */
import { existsSync } from 'node:fs';

/** The `sh` of Debian cannot name a descriptor above 9, and that of BusyBox can. Bash would read `.bashrc`, since its input is a socket. */
const SHELL: readonly string[] = existsSync('/bin/bash') ? ['/bin/bash', '--norc'] : ['/bin/sh'];

const CLOSE_OTHERS = `
[ -e /dev/fd/0 ] && (exec 10>&-) || { echo 'closing the files of the node needs /dev/fd and /bin/bash' >&2; exit 125; }
for open in /dev/fd/*; do [ "\${open##*/}" -lt "$1" ] || eval "exec \${open##*/}>&-"; done
shift
exec env -i HOME="$HOME" PATH="$PATH" LANG="$LANG" "$@"
`;

/** The command line that runs `program` with only its first `count` descriptors, and with only `HOME`, `PATH` and `LANG`. */
export const withOwnStreams = (count: number, program: readonly string[]): readonly string[] => [
  ...SHELL,
  '-c',
  CLOSE_OTHERS,
  'sh',
  String(count),
  ...program,
];
