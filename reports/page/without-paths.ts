/** Removes the paths of a machine from a text that is meant for others. */

/** `file.js:12:5` behind an absolute path, as stacks have it. URLs of servers and paths of requests, like `/carts/cart:17`, are data. */
const STACK_FRAME =
  /(?:file:\/\/\/?|(?<![\w.~/\\-])(?:[A-Za-z]:)?(?!\/\/)[\\/])[^\s"'()<>:]*[\\/]([^\s"'()<>:\\/]+\.[cm]?[jt]sx?:\d+(?::\d+)?)/g;

/** In JSON, a line break or a colour before a path ends with a letter. */
const PATH_START = String.raw`(?:(?<![\w.~-])|(?<=\\[nrt]|\[[\d;]*m))`;
/** A dot that no name follows ends a sentence. */
const NAME_END = String.raw`(?!\.*[\w~-])`;

/** @param folders absolute paths of this machine. What lies in them keeps its path from there on. */
export function withoutPaths(text: string, folders: readonly string[]): string {
  let shown = text;
  // The longest first: a folder inside of another one has the shorter rest.
  for (const folder of [...folders].sort((a, b) => b.length - a.length)) {
    // The root of a file system is in every path.
    if (folder.length < 2) continue;
    // In JSON, backslashes are doubled, and a URL encodes spaces.
    for (const written of new Set([folder, JSON.stringify(folder).slice(1, -1), encodeURI(folder)])) {
      const pattern = written.replaceAll(/[\\^$.*+?()[\]{}|/]/g, String.raw`\$&`);
      shown = shown.replace(new RegExp(String.raw`(?:file://)?${PATH_START}${pattern}${NAME_END}`, 'g'), '.');
    }
  }
  return shown.replace(STACK_FRAME, '$1');
}
