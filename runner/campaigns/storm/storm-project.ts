/** The project of a stored storm, for the commands that read one. */
import { openProject, type Project } from '../../cases/project.js';
import type { Plan } from './plan.js';

/** @param named the module that has the scenarios, where the reader names one. */
export const openStorm = (plan: Pick<Plan, 'scenarios' | 'modules' | 'mix'>, named?: readonly string[]): Promise<Project> =>
  openProject(named ?? plan.modules ?? (plan.mix === undefined ? plan.scenarios : 'built-in'));
