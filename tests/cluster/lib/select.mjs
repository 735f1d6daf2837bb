/** The names of the cases that contain one of the filters; all without a filter. Exits if a filter matches none. */
export function select(cases, filters) {
  const names = Object.keys(cases);
  if (filters.length === 0) return names;
  return filters.flatMap((filter) => {
    const found = names.includes(filter) ? [filter] : names.filter((name) => name.includes(filter));
    if (found.length === 0) {
      console.error(`unknown: ${filter}. Cases: ${names.join(', ')}`);
      process.exit(2);
    }
    return found;
  });
}
