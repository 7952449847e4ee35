/** The mark with which a file of kelpie-dst begins, so that a command can tell it from a user's file. */

/** The first field of a JSON document, and of each line in a file of JSON lines. */
export const formatOf = (kind: string): { readonly format: string } => ({ format: `kelpie-dst-${kind}` });

/** For other files: the text of a comment in the first line, or after the declaration of HTML or XML. */
export const markOf = (kind: string): string => `"format": "kelpie-dst-${kind}"`;

/** Further back, it could be a file of ours that a user has pasted into their own. */
const MARK = /^(?:\{\s*|<[!?].*\r?\n<!-- |\/\/ |\\\* )"format":\s*"kelpie-dst-/;

export const hasMark = (text: string): boolean => MARK.test(text);
