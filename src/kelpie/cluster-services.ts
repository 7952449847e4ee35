/** The services that every node of a cluster runs, on real machines and in simulations of users. */
import type { NodeId } from '../core/ports.js';
import { Membership, type MembershipOptions } from './membership/membership.js';
import { Migrations } from './migration/migrations.js';
import type { NodeService } from './node-service.js';
import { Reminders } from './reminders/reminders.js';

/** @param seeds nodes that may let this one into the cluster. */
export const clusterServices = (seeds: readonly NodeId[], onStanding?: MembershipOptions['onStanding']): readonly NodeService[] => [
  new Membership({ seeds, onStanding }),
  new Migrations(),
  new Reminders(),
];
