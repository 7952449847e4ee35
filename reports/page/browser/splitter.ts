/** The border between two panes, which the pointer or the arrow keys move. */
import { element } from './dom.js';

const STEP = 24;
const SIZE_MIN = 40;

/** It outlasts a reload. Undefined where the page may store nothing, as in the sandbox of a CI server. */
function storage(): Storage | undefined {
  try {
    return sessionStorage;
  } catch {
    return undefined;
  }
}

/** @param side where the border lies on the pane that it resizes. The pane on its other side takes the rest. */
export function splitter(pane: HTMLElement, side: 'left' | 'top' | 'bottom', name: string): HTMLElement {
  const isUpright = side === 'left';
  const sign = side === 'bottom' ? 1 : -1;
  const border = element('div', {
    class: 'splitter',
    role: 'separator',
    tabindex: 0,
    'aria-orientation': isUpright ? 'vertical' : 'horizontal',
    'aria-label': `Resize ${name}`,
  });
  const size = (): number => (isUpright ? pane.offsetWidth : pane.offsetHeight);
  const key = `size of ${name} in ${location.pathname}`;
  const resize = (pixels: number): void => {
    pane.classList.add('resized');
    pane.style.flexBasis = `${Math.max(SIZE_MIN, pixels)}px`;
    storage()?.setItem(key, String(pixels));
  };
  const kept = storage()?.getItem(key);
  if (kept) resize(Number(kept));
  const positionOf = ({ clientX, clientY }: PointerEvent): number => (isUpright ? clientX : clientY);
  border.addEventListener('pointerdown', (down) => {
    const before = size();
    down.preventDefault();
    border.setPointerCapture(down.pointerId);
    border.onpointermove = (move) => resize(before + sign * (positionOf(move) - positionOf(down)));
  });
  border.addEventListener('lostpointercapture', () => {
    border.onpointermove = null;
  });
  border.addEventListener('keydown', (event) => {
    const place = (isUpright ? ['ArrowLeft', 'ArrowRight'] : ['ArrowUp', 'ArrowDown']).indexOf(event.key);
    if (place === -1) return;
    event.preventDefault();
    event.stopPropagation();
    resize(size() + sign * (place === 0 ? -STEP : STEP));
  });
  return border;
}
