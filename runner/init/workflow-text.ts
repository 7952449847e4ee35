/** Names of files in a GitHub workflow. YAML, GitHub's expressions and the globs of its actions each give some characters a meaning. */

const PLAIN = /^(?!(?:true|false|null|yes|no|on|off|y|n)$)[a-z](?:[\w ./'=$(){}-]*[\w./'}-])?$/i;
/** JSON leaves these as they are. YAML forbids them, or takes them for line breaks. */
const NOT_IN_YAML = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** As a YAML string. GitHub evaluates its expressions. */
export function yamlOf(text: string): string {
  if (PLAIN.test(text)) return text;
  return JSON.stringify(text).replace(NOT_IN_YAML, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** GitHub has no escape for the start of an expression, except an expression that yields it. */
export const withoutExpressions = (text: string): string => text.replaceAll('${{', () => "${{ '${{' }}");

/** As a string within an expression. */
export const expressionString = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** A line of a list of globs that matches this relative path. No line can hold a line break, so that matches any character. */
export function globOf(path: string): string {
  const literal = path.replace(/[*?[]/g, '[$&]').replace(/[\\\p{Cc}\p{Zl}\p{Zp}]/gu, '?');
  return /^[#!~\s]/.test(literal) ? `./${literal}` : literal;
}
