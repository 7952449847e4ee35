/** Patterns of KEYS, SCAN and PSUBSCRIBE: `*`, `?`, `[a-z]`, `[^a]`, and `\` before a character that is meant itself. */
export function glob(pattern: string): (text: string) => boolean {
  let source = '';
  for (const [part] of pattern.matchAll(/\\.|\[(?:\\.|[^\]])*\]?|[^]/gs)) {
    if (part === '*') source += '.*';
    else if (part === '?') source += '.';
    else if (part.startsWith('[')) source += characterClass(part);
    else source += literal(part.length > 1 ? part.slice(1) : part);
  }
  const compiled = new RegExp(`^${source}$`, 's');
  return (text) => compiled.test(text);
}

const literal = (character: string): string => character.replace(/[\\^$.*+?()[\]{}|/-]/, String.raw`\$&`);

function characterClass(part: string): string {
  const isNegated = part.startsWith('[^');
  const inside = part.slice(isNegated ? 2 : 1).replace(/(?<!\\)\]$/, '');
  const characters = inside.replaceAll(/\\(.)|([\\^[\]])/gs, (_all, escaped: string | undefined, special: string | undefined) =>
    literal(escaped ?? special ?? ''),
  );
  if (characters === '') return isNegated ? '.' : '(?!)';
  return `[${isNegated ? '^' : ''}${characters}]`;
}
