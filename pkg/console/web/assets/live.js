// This script keeps a page up to date. The server sends the parts that have changed, and each replaces the element with its ID.
const all = (selector, within = document) => [...within.querySelectorAll(selector)];

// Queues that somebody has opened stay open when their part is replaced.
const opened = new Set();
const show = (list, open) => {
  list.hidden = !open;
  all(`[aria-controls="${CSS.escape(list.id)}"]`).forEach(b => { b.setAttribute('aria-expanded', open); });
};

// A part is not replaced while the user points at it, types in it or has selected text in it. It waits until they have finished.
const waiting = new Map();
let aimed = 0;
document.addEventListener('pointermove', () => aimed = Date.now());
const busy = part => part.matches(':hover') && Date.now() - aimed < 2000 ||
  part.querySelector('input:focus, select:focus') ||
  !getSelection().isCollapsed && part.contains(getSelection().anchorNode);

// The focused link or button keeps the focus. Many rows have equal links, such as the one to their queue, so an element is known by
// its row and by its number among its equals there. If it is gone, the element that has moved into its position gets the focus.
const focusable = part => all('a, button, summary, .map', part);
const nameOf = e => e?.getAttribute('href') ?? e?.getAttribute('aria-controls') ?? e?.getAttribute('aria-label') ?? e?.tagName;
const keyOf = e => `${nameOf(e.closest('tr, li')?.querySelector('a'))} ${nameOf(e)}`;
const rememberFocus = part => {
  const old = document.activeElement, position = focusable(part).indexOf(old);
  if (position < 0) return () => {};
  const key = keyOf(old), equals = within => focusable(within).filter(e => keyOf(e) === key), number = equals(part).indexOf(old);
  return next => (equals(next)[number] ?? focusable(next)[position] ?? focusable(next).at(-1))?.focus({preventScroll: true});
};

// Unfolded commands stay unfolded.
const replace = ({id, html}) => {
  const part = document.getElementById(id);
  if (!part) return;
  if (busy(part)) return waiting.set(id, {id, html});
  waiting.delete(id);
  const restoreFocus = rememberFocus(part);
  const foldOf = d => d.className || d.textContent; // A fold with a class stays open when its text changes.
  const unfolded = all('details[open]', part).map(foldOf);
  part.outerHTML = html;
  all('details', document.getElementById(id)).forEach(d => { d.open = unfolded.includes(foldOf(d)); });
  opened.forEach(name => { const list = document.getElementById(name); if (list) show(list, true); });
  restoreFocus(document.getElementById(id));
};
setInterval(() => [...waiting.values()].forEach(replace), 500);

// A hidden tab does not listen, because browsers allow only a few connections to one address.
let events;
const connect = () => {
  events?.close();
  if (document.hidden) return;
  const {page} = document.body.dataset, {version} = document.getElementById('live').dataset;
  events = new EventSource(`/ui/events/${page}${page.includes('?') ? '&' : '?'}version=${version}`);
  events.onmessage = e => {
    const part = JSON.parse(e.data);
    if (part.title) document.title = part.title;
    replace(part);
  };
  events.onerror = () => {
    const live = document.getElementById('live');
    if (!live.classList.contains('lost')) {
      live.classList.add('lost');
      live.textContent = `Not live since ${live.dataset.time} UTC. Reconnecting…`;
    }
    if (events.readyState === EventSource.CLOSED) setTimeout(connect, 1000); // An error status closes it for good.
  };
};
document.addEventListener('visibilitychange', connect);
connect();

// If the browser does not allow copying a command, it is selected instead.
const copy = async button => {
  const code = button.previousElementSibling;
  try {
    await navigator.clipboard.writeText(code.textContent);
    button.textContent = 'Copied';
  } catch {
    getSelection().selectAllChildren(code);
    button.textContent = 'Selected';
  }
  setTimeout(() => button.textContent = 'Copy', 1500);
};

document.addEventListener('click', e => {
  const button = e.target.closest('button');
  if (button?.matches('.cmd button')) copy(button);
  if (button?.matches('.open')) {
    const list = document.getElementById(button.getAttribute('aria-controls'));
    list.hidden ? opened.add(list.id) : opened.delete(list.id);
    show(list, list.hidden);
  }
});

// A choice from the open list of a filter applies at once. A key that steps through the closed list does not, because the next page
// would interrupt the user at the first option. Enter applies that choice, and the fragment gives the filter the focus again.
let isStepping = false;
const applyFilter = select => {
  select.form.action = `${location.pathname}#${select.id}`;
  select.form.submit();
};
document.addEventListener('pointerdown', () => isStepping = false);
document.addEventListener('change', e => e.target.matches('.filters select') && !isStepping && applyFilter(e.target));
document.addEventListener('keydown', e => {
  if (!e.target.matches('.filters select')) return;
  const chosen = e.target.selectedOptions[0], isApplied = chosen === (e.target.querySelector('[selected]') ?? e.target.options[0]);
  isStepping = !e.altKey && e.key !== ' ' && e.key !== 'Enter';
  if (e.key === 'Enter' && !isApplied) {
    e.preventDefault();
    applyFilter(e.target);
  }
});

// Pointing at a queue highlights its nodes on the map, and pointing at a node shows what it does.
const light = queue => {
  const nodes = document.getElementById('nodes');
  nodes?.classList.toggle('dim', !!queue && !!nodes.querySelector('.map'));
  all('.map .n').forEach(n => { n.classList.toggle('lit', !!queue && (` ${n.dataset.queues} `).includes(` ${queue} `)); });
};
for (const event of ['pointerover', 'focusin']) {
  document.addEventListener(event, e => {
    light(e.target.closest?.('[data-queue]')?.dataset.queue);
    const readout = document.getElementById('readout');
    if (readout) readout.textContent = e.target.closest?.('.map .n')?.title ?? '';
  });
}

// The arrow keys move through the nodes of a map. Enter opens the page of a node, like a click.
const step = {ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1]};
const move = (map, [across, down]) => {
  const nodes = all('.n', map), old = map.querySelector('.marked'), box = old?.getBoundingClientRect();
  const next = !old ? nodes[0] : across ? nodes[nodes.indexOf(old) + across]
    : document.elementFromPoint(box.left + 1, box.top + box.height / 2 + down * 13)?.closest('.map .n'); // Rows are 13 pixels apart.
  if (!next) return;
  old?.classList.remove('marked');
  next.classList.add('marked');
  next.scrollIntoView({block: 'nearest'});
  document.getElementById('readout').textContent = next.title;
};
const openNode = node => {
  const name = node?.title.split(': ')[0];
  if (name && !name.includes(' ')) location.assign(`/ui/nodes/${encodeURIComponent(name)}`); // A booting node has no name yet.
};
document.addEventListener('click', e => openNode(e.target.closest('.map .n')));

// "/" goes to the search field.
document.addEventListener('keydown', e => {
  const map = e.target.closest('.map');
  if (e.key === '/' && !e.target.matches('input')) document.querySelector('input[type=search]')?.focus();
  else if (map && step[e.key]) move(map, step[e.key]);
  else if (map && e.key === 'Enter') openNode(map.querySelector('.marked'));
  else return;
  e.preventDefault();
});
