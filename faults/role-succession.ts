/** For faults that hit the holder of a role until another node has taken the role over. */
import type { Micros, NodeId } from '../src/core/ports.js';
import type { World } from '../src/core/seams.js';
import { ROLES } from './parameters.js';

export type Role = (typeof ROLES)[number];

export interface RoleHolder {
  readonly role: Role;
  readonly node: NodeId;
}

/** Time between two checks for a new holder. */
const POLL_MICROS: Micros = 10_000;

/** The holder of the role, or of another role if this one is vacant. */
export function roleHolder(world: World, role: Role): RoleHolder | undefined {
  for (const one of [role, ...ROLES]) {
    const node = world.role(one);
    if (node !== undefined) return { role: one, node };
  }
  return undefined;
}

/** Calls back `lateMicros` after another node has taken over the role. */
export function afterSuccession(world: World, holder: RoleHolder, lateMicros: Micros, callback: () => void): void {
  const now = world.role(holder.role);
  if (now === undefined || now === holder.node) world.after(POLL_MICROS, () => afterSuccession(world, holder, lateMicros, callback));
  else world.after(lateMicros, callback);
}
