/** Counts how often a run reaches each coverage goal. */
import type { GoalPredicate, RunnableScenario } from '../../core/scenario.js';
import type { TraceEvent } from '../../core/trace.js';
import { Subscribers } from './invariant-checker.js';

interface WatchedGoal {
  readonly name: string;
  readonly seen: GoalPredicate;
  readonly eventTypes: readonly string[] | undefined;
  times: number;
}

export class Goals {
  readonly #watched: readonly WatchedGoal[];
  readonly #watchers: Subscribers<WatchedGoal>;
  readonly #stated = new Map<string, number>();

  constructor(goals: NonNullable<RunnableScenario['sometimes']>) {
    this.#watched = Object.entries(goals).map(([name, goal]) => {
      const seen: GoalPredicate = 'watch' in goal ? goal.watch() : goal;
      return { name, seen, eventTypes: seen.eventTypes, times: 0 };
    });
    this.#watchers = new Subscribers(this.#watched);
  }

  observe(event: TraceEvent): void {
    for (const goal of this.#watchers.of(event.body.type)) {
      if (goal.seen(event)) goal.times++;
    }
  }

  /** Notes a goal that appears only while the program runs. */
  learn(body: TraceEvent['body']): void {
    if (body.type !== 'goal' || !('goal' in body) || typeof body.goal !== 'string') return;
    const isReached = 'reached' in body && body.reached === true;
    this.#stated.set(body.goal, (this.#stated.get(body.goal) ?? 0) + Number(isReached));
  }

  counts(): Record<string, number> {
    return Object.fromEntries([...this.#watched.map(({ name, times }) => [name, times] as const), ...this.#stated]);
  }
}
