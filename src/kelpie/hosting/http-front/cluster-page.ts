/** The view of a cluster as one page without scripts. */
import type { ActorPage, ClusterView } from './cluster-view.js';

const escaped = (text: string | number): string => String(text).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);

const STYLE = `
  :root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
  body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem; }
  table { border-collapse: collapse; width: 100%; }
  th, td { text-align: left; padding: .4rem .8rem .4rem 0; border-bottom: 1px solid #8886; }
  td.number, th.number { text-align: right; }
  .bad { color: light-dark(#b00020, #ff8a80); font-weight: 600; }
  .actors { columns: 16rem; padding-left: 1.2rem; overflow-wrap: anywhere; }`;

const GOOD: readonly string[] = ['active', 'left'];
const state = (text: string): string => (GOOD.includes(text) ? escaped(text) : `<span class="bad">${escaped(text)}</span>`);

/** `shown` is the node whose actors are listed. */
export function clusterPage(view: ClusterView, shown: string, { actors, after }: ActorPage): string {
  const rows = view.nodes.map(
    ({ node, incarnation, status, member, isPrimary, actors: count, capacity }) => `
      <tr>
        <td><a href="?node=${encodeURIComponent(node)}">${escaped(node)}</a>${isPrimary ? ' (primary)' : ''}</td>
        <td>${state(status)}</td>
        <td>${member === null ? 'never joined' : state(member)}</td>
        <td class="number">${incarnation}</td>
        <td class="number">${count} of ${capacity}</td>
      </tr>`,
  );
  const releasing =
    view.failovers.length === 0 ? '' : `<p class="bad">The actors of ${escaped(view.failovers.join(', '))} are being released.</p>`;
  const next = `?node=${encodeURIComponent(shown)}&amp;after=${encodeURIComponent(after ?? '')}`;
  return `<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width">
  <title>Kelpie cluster</title>
  <style>${STYLE}</style>
</head>
<body>
  <h1>Kelpie cluster</h1>
  <p>${view.primary === null ? '<span class="bad">There is no primary.</span>' : `The primary is ${escaped(view.primary)}, in term ${view.term}.`}
  Node ${escaped(view.answeredBy)} served this page.</p>
  ${releasing}
  <table>
    <thead><tr><th>node</th><th>status</th><th>member</th><th class="number">incarnation</th><th class="number">actors</th></tr></thead>
    <tbody>${rows.join('')}
    </tbody>
  </table>
  <h2>Actors on ${escaped(shown)}</h2>
  ${actors.length === 0 ? '<p>None.</p>' : `<ul class="actors">${actors.map(({ namespace, id }) => `<li>${escaped(namespace)}:${escaped(id)}</li>`).join('')}</ul>`}
  ${after === null ? '' : `<p><a href="${next}">more</a></p>`}
</body>
</html>
`;
}
