/**
 * The names of the cases that contain one of the filters. Exits if a filter matches none.
 * Without a filter these are all cases, except those in CASES_ELSEWHERE, which are separated by commas.
 */
export function select(cases, filters) {
  const names = Object.keys(cases);
  if (filters.length === 0) {
    const elsewhere = process.env.CASES_ELSEWHERE?.split(',') ?? [];
    return names.filter((name) => !elsewhere.includes(name));
  }
  return filters.flatMap((filter) => {
    const found = names.includes(filter) ? [filter] : names.filter((name) => name.includes(filter));
    if (found.length === 0) {
      console.error(`unknown: ${filter}. Cases: ${names.join(', ')}`);
      process.exit(2);
    }
    return found;
  });
}
