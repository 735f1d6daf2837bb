// A slot is the name and the ports under which nodes run. A layout maps each slot to the address of its host.

export const allSlots = ['n0', 'n1', 'n2', 'n3', 'n4'];
export const firstSlots = allSlots.slice(0, 4);
export const allBut = (...slots) => allSlots.filter((slot) => !slots.includes(slot));

const layoutOf = (hostCount) => Object.fromEntries(allSlots.map((slot, i) => [slot, `127.0.0.${10 + i % hostCount}`]));
export const ownHosts = layoutOf(allSlots.length);
/** n0 shares a host with n3, and n1 with n4. So any two of the three hosts have a majority. */
export const sharedHosts = layoutOf(3);

/** All slots on the hosts of these slots. */
export const onHostsOf = (layout, ...slots) => allSlots.filter((one) => slots.some((slot) => layout[slot] === layout[one]));
