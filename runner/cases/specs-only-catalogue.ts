/** A catalogue without invariants, so that only the specs judge a run. Threads load it by its address, whose query `of` names the whole one. */
import type { Catalogue } from '../../src/core/catalogue.js';

const { catalogue: whole } = (await import(new URL(import.meta.url).searchParams.get('of') ?? '')) as { readonly catalogue: Catalogue };

export const catalogue: Catalogue = { ...whole, scenarios: whole.scenarios.map((scenario) => ({ ...scenario, invariants: [] })) };
