/** What Prometheus reads from a node: the counters of the runtime, the durations of requests, and the figures of the process. */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { Micros } from '../../../core/ports.js';
import { metricOf, RUNTIME_METRICS } from './runtime-metrics.js';

export interface MetricSources {
  counters(): ReadonlyMap<string, number>;
  activeActors(): number;
  collections(): readonly { readonly name: string; readonly entries: number }[];
  isReady(): boolean;
  /** Never rejects. */
  stalledOperations(): Promise<number>;
}

const SECONDS = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120];

export class Metrics {
  readonly contentType: string;
  readonly #registry = new Registry();
  readonly #counters: () => ReadonlyMap<string, number>;
  readonly #runtime = new Map<string, Counter | Gauge>();
  readonly #durations: Histogram;
  readonly #open: Gauge;

  constructor({ counters, activeActors, collections, isReady, stalledOperations }: MetricSources) {
    const registers = [this.#registry];
    this.contentType = this.#registry.contentType;
    this.#counters = counters;
    for (const { name, help, labels = {}, isGauge } of RUNTIME_METRICS) {
      const options = { name, help, registers, labelNames: Object.keys(labels) };
      // The first metric of a name has the help text of all.
      if (!this.#runtime.has(name)) this.#runtime.set(name, isGauge ? new Gauge(options) : new Counter(options));
    }
    this.#durations = new Histogram({
      name: 'kelpie_http_request_duration_seconds',
      help: 'Time from the headers of a request to the end of its response',
      labelNames: ['method', 'route', 'status'],
      buckets: SECONDS,
      registers,
    });
    this.#open = new Gauge({ name: 'kelpie_http_requests_open', help: 'HTTP requests that await a response', registers });
    this.#show('kelpie_actors_active', 'Actors that are active on this node, including those that are starting or stopping', activeActors);
    this.#show('kelpie_ready', '1 when this node is a cluster member and accepts calls, else 0', () => (isReady() ? 1 : 0));
    this.#show('kelpie_operations_stalled', 'Listed stalled operations of the whole cluster, up to 100', stalledOperations);
    const collect = function (this: Gauge): void {
      for (const { name, entries } of collections()) this.set({ collection: name }, entries);
    };
    const help = 'Entries of the collections that this node keeps in memory';
    this.#registry.registerMetric(
      new Gauge({ name: 'kelpie_collection_entries', help, labelNames: ['collection'], collect, registers: [] }),
    );
    collectDefaultMetrics({ register: this.#registry });
  }

  /** A figure that is taken when somebody reads the metrics. */
  #show(name: string, help: string, read: () => number | Promise<number>): void {
    const collect = async function (this: Gauge): Promise<void> {
      this.set(await read());
    };
    this.#registry.registerMetric(new Gauge({ name, help, collect, registers: [] }));
  }

  openRequests(count: number): void {
    this.#open.set(count);
  }

  /** `route` is the pattern, so that ids make no metrics of their own. */
  requestEnded(method: string, route: string, status: string, micros: Micros): void {
    this.#durations.observe({ method, route, status }, micros / 1_000_000);
  }

  text(): Promise<string> {
    for (const metric of this.#runtime.values()) metric.reset();
    for (const { name, labels } of RUNTIME_METRICS) if (labels !== undefined) this.#runtime.get(name)?.inc(labels, 0);
    for (const [counter, amount] of this.#counters()) {
      const { name, labels = {} } = metricOf(counter);
      this.#runtime.get(name)?.inc(labels, amount);
    }
    return this.#registry.metrics();
  }
}
