// The controls of the record browser. Their values are in the URL.

import { h, icon } from '../lib/dom.js';
import { dateTime } from '../lib/format.js';
import { parameter, setParameters } from '../lib/location.js';
import { checkbox, field, input, reveal, select } from '../lib/widgets.js';

/** @type {[string, string][]} */
const decoders = [['', 'Automatic'], ['text', 'Text'], ['schema', 'Schema'], ['hex', 'Hex'], ['integer', 'Integer'], ['real', 'Floating point']];

/** @type {Record<string, string>} */
const examples = {
  '': 'Search in keys, values and headers',
  regex: String.raw`order-\d+|refund`,
  fields: 'value.total > 100 and header.source = web',
};

/**
 * @param {HTMLElement} tailButton
 * @param {(isSubmitted: boolean) => void} onChange
 */
export function recordForm(tailButton, onChange) {
  const filter = input('filter', { type: 'search', value: parameter('filter'), maxlength: 2000, 'aria-label': 'Filter' });
  const kind = select('kind', [['', 'Text'], ['regex', 'Regex'], ['fields', 'Fields']], parameter('kind'), { 'aria-label': 'Kind of filter' });
  const order = select('order', [['', 'Newest first'], ['oldest', 'Oldest first']], parameter('order'));
  const start = select('start', [['', 'All records'], ['offset', 'From an offset'], ['time', 'From a time']],
    ['offset', 'time'].find(parameter));
  const offset = input('offset', { value: parameter('offset'), required: true, inputmode: 'numeric', pattern: String.raw`\d{1,19}`, size: 12 });
  const time = input('time', { type: 'datetime-local', step: 1, required: true, value: dateTime(parameter('time') || Date.now()).slice(0, 19) });
  const partition = input('partition', { value: parameter('partition'), placeholder: 'All', inputmode: 'numeric', pattern: String.raw`\d{1,9}`, size: 6 });
  const key = select('key', decoders, parameter('key'));
  const value = select('value', decoders, parameter('value'));
  const uncommitted = input('uncommitted', { checked: parameter('uncommitted') === 'true' });
  const offsetField = field('Offset', offset);
  const timeField = field('Local time', time);

  const element = h('form', { class: 'record-form' },
    h('div', { class: 'row' }, kind, h('div', { class: 'search wide' }, icon('search'), filter), h('button', { class: 'button primary' }, 'Search'), tailButton),
    h('div', { class: 'fields' }, field('Order', order), field('Start', start), offsetField, timeField, field('Partition', partition),
      field('Key as', key), field('Value as', value), checkbox('Include uncommitted', uncommitted)));
  const adjust = () => {
    reveal(offsetField, start.value === 'offset');
    reveal(timeField, start.value === 'time');
    filter.placeholder = examples[kind.value] ?? '';
  };
  adjust();
  element.addEventListener('change', ({ target }) => {
    adjust();
    if (target === start && start.value) order.value = 'oldest';
    if ([order, start, key, value, uncommitted].some((each) => each === target) && element.checkValidity()) onChange(false);
  });
  element.addEventListener('submit', (event) => {
    event.preventDefault();
    onChange(true);
  });

  const chosenDecoders = () => ({ key_decoder: key.value || 'auto', value_decoder: value.value || 'auto' });
  return {
    element,
    wasTailing: parameter('tail') === 'true',
    forgetTail: () => setParameters({ tail: '' }),
    hasFilter: () => parameter('filter') !== '',
    decoders: chosenDecoders,
    /**
     * Writes the values into the URL, and returns them as a query.
     * @param {boolean} isTail
     */
    read(isTail) {
      const place = {
        partition: partition.value,
        offset: start.value === 'offset' ? offset.value : '',
        time: start.value === 'time' ? String(Date.parse(time.value)) : '',
        uncommitted: uncommitted.checked ? 'true' : '',
        order: order.value,
      };
      const view = { filter: filter.value, kind: kind.value, ...place, key: key.value, value: value.value, tail: isTail ? 'true' : '' };
      setParameters(view, filter.value !== parameter('filter'));
      const given = Object.entries({ ...place, filter: filter.value, filter_kind: kind.value }).filter(([, each]) => each);
      return { ...Object.fromEntries(given), ...chosenDecoders() };
    },
  };
}
