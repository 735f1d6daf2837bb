// The comparison as a Markdown table. Pure.

const subjectTitles = {
  redis: 'Redis', nginx: 'nginx', haproxy: 'HAProxy', ip_hash: 'sticky', round_robin: 'round robin', backend: 'backend mode',
};
const count = { format: String, margin: 0 };
const wait = { format: (ms) => (ms / 1000).toFixed(1), margin: 500 };
/** A value is worse than that of Redis if it exceeds it by over a tenth plus the `margin`. */
const columns = {
  lost: { title: 'Lost events', ...count },
  failed: { title: 'Failed calls', ...count },
  disconnects: { title: 'Disconnects', ...count },
  ack_ms: { title: 'Ack', ...wait },
  connect_ms: { title: 'Connect', ...wait },
  join_ms: { title: 'Join', ...wait },
  broadcast_ms: { title: 'Broadcast', ...wait },
  failedOnServer: { title: 'Failed `fetchSockets` / emits', ...count },
};

/** A cell has one value if both are equal. */
function cellOf({ format, margin }, values, redisValues) {
  const texts = values.map((value, i) => (value > 1.1 * redisValues?.[i] + margin ? `**${format(value)}**` : format(value)));
  return [...new Set(texts)].join(' / ');
}

/** @param {{ plan: string, subject: string, figures?: Record<string, number[]> }[]} results An aborted trial has no figures. */
export function tableOf(results) {
  const head = ['Fault', 'Set-up', ...Object.values(columns).map(({ title }) => title)];
  const rows = results.map(({ plan, subject, figures }, i) => {
    const control = results.find((result) => result.plan === plan && result.subject === 'redis')?.figures;
    return [
      results[i - 1]?.plan === plan ? '' : `\`${plan}\``, subjectTitles[subject],
      ...Object.entries(columns).map(([name, column]) => (figures ? cellOf(column, figures[name], control?.[name]) : 'aborted')),
    ];
  });
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
