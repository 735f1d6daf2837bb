# Plants defects into copies of the sources of runtime/membership, to test that the simulator finds
# them. Each is inactive until `gossamer::planted_defect` has its number.
#
#   cmake -DFROM=<runtime/membership> -DTO=<folder> -P plant_membership.cmake
cmake_minimum_required(VERSION 4.4)
include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 1: accusations are not refuted
plant(swim_self.cpp "if (leaving_ || unwell_ || incarnation < self_.incarnation) return false;"
  "if (planted(1) || leaving_ || unwell_ || incarnation < self_.incarnation) return false;")
# 2: a refutation does not raise the incarnation
plant(swim_self.cpp "std::max(self_.incarnation, above) + 1;"
  "std::max(self_.incarnation, above) + (planted(2) ? 0 : 1);")
# 3: suspicions never end in death
plant(swim_rules.cpp "if (!unwell_ && !has_live_link(*peer, now)) {" "if (!planted(3) && !unwell_ && !has_live_link(*peer, now)) {")
# 4: a failed probe means death at once
plant(swim_probe.cpp "accuse(*peer, peer->record.incarnation, self_.id, now);"
  "if (planted(4)) declare(*peer, status::dead, self_.id, now); else accuse(*peer, peer->record.incarnation, self_.id, now);")
# 5: the newest boot does not own its address
plant(swim_rules.cpp "if (holder != nullptr && !booted_after(record, holder->record)) {"
  "if (!planted(5) && holder != nullptr && !booted_after(record, holder->record)) {")
# 6: an older boot stays alive next to the new one
plant(swim_rules.cpp "if (holder != nullptr && holder->state != status::left) retire("
  "if (!planted(6) && holder != nullptr && holder->state != status::left) retire(")
# 7: dead members are never offered a sync
plant(swim_sync.cpp "if (peer->state == status::dead && table_.holder(peer->record.endpoint) == peer)"
  "if (!planted(7) && peer->state == status::dead && table_.holder(peer->record.endpoint) == peer)")
plant(swim_sync.cpp "  offer_to_random_seed(now);\n}\n\n/// Sends"
  "  if (!planted(7)) offer_to_random_seed(now);\n}\n\n/// Sends")
# 8: a sync is offered but its answer is not merged, except while joining
plant(swim_sync.cpp "for (const sync_entry& entry : view.entries) merge("
  "for (const sync_entry& entry : view.entries) if (!planted(8) || !joined_) merge(")
# 9: a rumour is sent only once
plant(rumours.cpp "++entry->second.order.sent >= limit" "++entry->second.order.sent >= (planted(9) ? 1 : limit)")
# 10: equal tags stay
plant(swim_self.cpp "if (later && record.tag == self_.tag) change_tag();"
  "if (!planted(10) && later && record.tag == self_.tag) change_tag();")
# 11: a node whose clock was behind does not take a later epoch
plant(swim_self.cpp "contested_epoch_ = std::max(contested_epoch_, record.epoch);"
  "if (!planted(11)) contested_epoch_ = std::max(contested_epoch_, record.epoch);")
# 12: a leave is not announced
plant(swim_self.cpp "rumours_.replace(self_.id, notice);" "if (!planted(12)) rumours_.replace(self_.id, notice);")
plant(swim_self.cpp "live().first(direct_count)" "live().first(planted(12) ? 0 : direct_count)")
# 13: a member that returned from death is not probed again
plant(swim_rules.cpp "  if (before == status::dead) {\n    order_.add(record.id, random_);"
  "  if (before == status::dead) {\n    if (!planted(13)) order_.add(record.id, random_);")
# 14: only the incarnation of a newer record is stored
plant(swim_rules.cpp "  table_.update(peer, record);\n  if (before"
  "  previous.id = record.id; table_.update(peer, planted(14) ? previous : record);\n  if (before")
# 15: a digest always counts as equal
plant(swim_sync.cpp "offer.digest == digest()" "(planted(15) || offer.digest == digest())")
# 16: a member that is dead for others counts as left
plant(swim_sync.cpp "learn_of_dead(entry, now);\n"
  "learn_of_dead(entry, now);\n      if (planted(16)) return on(dead{record.id, record.incarnation, record.id}, origin, now);\n")
# 17: a node does not notice that its clock was corrected
plant(swim_join.cpp "  const bool corrected = " "  if (planted(17)) return;\n  const bool corrected = ")
# 18: a node accepts strangers with a wrong clock
plant(swim_join.cpp "if (differs_too_much(clock_ahead(offer.clock, now))) return refusal::clock;"
  "if (!planted(18) && differs_too_much(clock_ahead(offer.clock, now))) return refusal::clock;")
# 19: an unwell node answers pings
plant(swim_probe.cpp "if (incoming.source == self_.id || unwell_) return;"
  "if (incoming.source == self_.id || (unwell_ && !planted(19))) return;")
