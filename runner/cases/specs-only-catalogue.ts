/** The catalogue without invariants, so that only the specs judge a run. Threads load it by its address. */
import { catalogue as whole } from '../../scenarios/kelpie-catalogue.js';

export const catalogue: typeof whole = { ...whole, scenarios: whole.scenarios.map((scenario) => ({ ...scenario, invariants: [] })) };
