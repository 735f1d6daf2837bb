// `show(panes)` renders a paragraph for each `{room, last}`, with the guide's Vue composable.
import { createApp, h, ref } from 'vue';
import { client, textOf } from './client.mjs';
import { useRoom } from './guide.mjs';

const Pane = {
  props: ['room', 'last'],
  setup(props) {
    const { entries, error } = useRoom(ref(client), () => props.room, props.last);
    return () => h('p', textOf(entries.value, error.value));
  },
};

const shown = ref([]);
createApp(() => shown.value.map((one, key) => h(Pane, { ...one, key }))).mount('main');
window.show = (panes) => { shown.value = panes; };
