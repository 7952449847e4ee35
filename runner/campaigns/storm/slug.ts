/** Text as part of a file name or an id. */
const LENGTH_MAX = 40;

export const slug = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .slice(0, LENGTH_MAX)
    .replace(/^-|-$/g, '') || 'failure';
