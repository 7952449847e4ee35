/** The faults of the catalogue that place others at steps. */
import { duringRecovery } from './crash/during-recovery.js';
import { rareSteps } from './crash/rare-steps.js';
import { stragglers } from './network/stragglers.js';

const IDS: readonly string[] = [rareSteps.id, duringRecovery.id, stragglers.id];

export const choosesSteps = ({ id }: { readonly id: string }): boolean => IDS.includes(id);
