/** Tells processes what changes on their disk, as inotify does. It watches a file or directory and not its name, so a replaced file goes quiet. */
import { existing, lookUp } from './paths.js';
import type { Session } from './session.js';
import type { Change } from './tree.js';

export type { Change };

const NOTICE_MICROS = 20;

/** Returns the function that stops watching. Throws as `stat` does. @param report called in an event of the process, with a relative path */
export function watchAt(
  session: Session,
  path: string,
  isRecursive: boolean,
  report: (kind: Change['kind'], name: string) => void,
): () => void {
  const { device, owner } = session;
  const { watchers, root } = device.tree;
  const top = lookUp(root, path, 'always');
  const watched = existing(top);
  const inside = top.path === '/' ? '/' : `${top.path}/`;
  const unread: (readonly [Change['kind'], string])[] = [];
  const add = (kind: Change['kind'], name: string): void => {
    // The system merges an event with an equal one that nobody has read.
    if (unread.at(-1)?.[0] === kind && unread.at(-1)?.[1] === name) return;
    unread.push([kind, name]);
    device.host.after(NOTICE_MICROS, owner, 'disk watch', () => {
      const first = unread.shift();
      if (first !== undefined && watchers.has(watcher)) report(...first);
    });
  };
  const watcher = ({ kind, place, inode }: Change): void => {
    if (!owner.alive) watchers.delete(watcher);
    else if (inode === watched) add(kind, top.name);
    // Events about a directory count as `rename` in libuv.
    else if (place?.directory === watched) add(inode.kind === 'directory' ? 'rename' : kind, place.name);
    else if (isRecursive && place?.path.startsWith(inside) === true) add(kind, place.path.slice(inside.length));
  };
  watchers.add(watcher);
  return () => void watchers.delete(watcher);
}
