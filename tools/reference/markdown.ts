/** What all pages of the reference share. */
export const GENERATED = 'Generated from the source by `npm run reference`; do not edit.';

export const table = (heads: readonly string[], rows: readonly (readonly string[])[]): readonly string[] => [
  ...[heads, heads.map(() => '---'), ...rows].map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`),
  '',
];

export const code = (name: string): string => `\`${name}\``;
