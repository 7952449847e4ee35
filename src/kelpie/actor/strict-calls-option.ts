/** The manual of 0.10.0 teaches `strictCalls: true`, which now changes nothing. Any other value asks for a rule that no longer exists. */
export function wrongStrictCalls({ strictCalls = true }: { readonly strictCalls?: unknown }, owner: string): string | undefined {
  if (strictCalls === true) return undefined;
  const remedy = 'every operation now follows one rule, so remove this option; see "Upgrading from 0.10.0" in the changelog';
  return `strictCalls of ${owner} is ${JSON.stringify(strictCalls)}; ${remedy}`;
}
