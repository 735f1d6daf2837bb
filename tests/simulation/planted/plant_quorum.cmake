# Plants defects into copies of the sources of runtime/quorum, to test that the search of ../votes finds them. Each is inactive
# until `gossamer::planted_defect` has its number.
#
#   cmake -DFROM=<runtime/quorum> -DTO=<folder> -P plant_quorum.cmake
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 601: a grant ends with the lease, whatever the clocks' rates
plant(host_votes.cpp "return lease + lease /" "return planted(601) ? lease : lease + lease /")
# 602: half of the voters may take over
plant(host_votes.cpp "share_of(vouches) == share::majority" "share_of(vouches) >= (planted(602) ? share::half : share::majority)")
# 603: a side agrees although its nodes see other sides
plant(host_votes.cpp "theirs.digest == side.digest" "(planted(603) || theirs.digest == side.digest)")
# 604: answers from before a change of the side count
plant(host_votes.cpp "entry.last.echo_serial >= side_serial_" "(planted(604) || entry.last.echo_serial >= side_serial_)")
# 605: a grant ends when membership gives up its holder
plant(host_votes.cpp "const bool has_grant = " "const bool has_grant = (!planted(605) || entry.is_live()) && ")
# 606: a grant counts before the side agrees
plant(host_votes.cpp "entry.is_present && side.is_agreed" "entry.is_present && (planted(606) || side.is_agreed)")
# 607: a grant that begins anew counts like the old one
plant(host_votes.cpp "if (status.grant_number !=" "if (!planted(607) && status.grant_number !=")
# 608: a restarted host counts at once
plant(host_votes.cpp "has_passed(started_at_ + grant_for(lease_time()), now)" "(planted(608) || has_passed(started_at_ + grant_for(lease_time()), now))")
# 609: the list changes without both lists together
plant(host_votes.cpp "hosts.next.empty() ? voter_list" "planted(609) && hosts.next.empty() ? voter_list{wanted} : hosts.next.empty() ? voter_list")
# 610: a node acknowledges a list before it has saved it
plant(host_votes.cpp "state.is_saved = " "state.is_saved = planted(610) || ")
# 611: a node does not notice that it has stood still
plant(host_votes.cpp "if (now > alert_until_)" "if (planted(611)) alert_until_ = time_point::max();\n  if (now > alert_until_)")
# 612: a host does not wait for the votes before it stops
plant(host_votes.cpp "was_majority_ && is_leaving_" "!planted(612) && was_majority_ && is_leaving_")
# 613: nodes of one host that stop together leave the vote to each other
plant(host_votes.cpp "return entry.member.host == self_.host &&" "return !planted(613) && entry.member.host == self_.host &&")
# 614: less than half of the seeds found a cluster
plant(host_votes.cpp "return has_served_voteless_ ||" "return planted(614) || has_served_voteless_ ||")
# 615: a few fixed seeds count as a platform
plant(host_votes.cpp "const bool names_all = " "const bool names_all = planted(615) || ")
# 616: a platform is believed before the hold time
plant(host_votes.cpp "*replaced_since_ + settings_.hold_time" "*replaced_since_ + settings_.hold_time / (planted(616) ? 2 : 1)")
# 617: only a node's own memory makes a host unfenced
plant(host_votes.cpp "|| verdict_.may_return)" "|| (!planted(617) && verdict_.may_return))")
# 618: a node is cut off only after the hold time
plant(host_votes.cpp "*leased_at_ + settings_.hold_time / 2" "*leased_at_ + settings_.hold_time * (planted(618) ? 3 : 1) / 2")
# 619: a merge breaks the leases
plant(host_votes.cpp "if (is_foreign && was_majority_)" "if (!planted(619) && is_foreign && was_majority_)")
# 620: a leader does not wait for the side
plant(host_votes.cpp "  if (!is_known) return;" "  if (!is_known && !planted(620)) return;")
# 621: a node that has lost its lease keeps again without a majority
plant(host_votes.cpp "if (has_lease_ && !has_lapsed_)" "if (has_lease_ && (planted(621) || !has_lapsed_))")
# 622: silence shortens the list below three
plant(list_policy.hpp "wanted.size() > silent_count_min" "planted(622) || wanted.size() > silent_count_min")
# 623: a new host votes at once
plant(list_policy.hpp "(host.is_seasoned || is_young" "(planted(623) || host.is_seasoned || is_young")
# 624: a leaving host gets no successor
plant(list_policy.hpp "|| needs_successors)" "|| (needs_successors && !planted(624)))")
# 625: the leader alone decides that a host is overdue
plant(host_votes.cpp "&& !verdict_.may_return)" "&& (planted(625) || !verdict_.may_return))")
