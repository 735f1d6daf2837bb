// Runs the lookups that `discovery_plan` asks for, logs the sources that fail, and reports each
// change of the seeds.
#include "runtime/discovery/discovery.hpp"

#include "runtime/base/small_file.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace gossamer::discovery {

discovery::discovery(lane& home, discovery_settings settings, changed on_change)
    : home_(home),
      sources_(std::move(settings.sources)),
      dns_servers_(std::move(settings.dns_servers)),
      on_change_(std::move(on_change)),
      plan_(sources_, settings.self, std::move(settings.remembered), home.random(), home.now()),
      lookups_(sources_.size()),
      stamps_(sources_.size()),
      check_files_at_(home.now()) {
  home.check();
  home.arm(*this, home.now());
}

discovery::~discovery() = default;

void discovery::set_alone(bool is_alone) {
  home_.check();
  plan_.set_alone(is_alone, home_.now());
  home_.arm(*this, home_.now());
}

void discovery::set_searching(bool is_searching) {
  home_.check();
  plan_.set_searching(is_searching, home_.now());
  home_.arm(*this, home_.now());
}

void discovery::on_timer(time_point now) {
  check_files(now);
  for (const std::size_t i : plan_.due(now)) {
    lookups_[i] = std::make_unique<seed_lookup>(
        home_, sources_[i], dns_servers_,
        [this, i](const seed_answer& answer) { on_answer(i, answer); });
  }
  home_.arm(*this, has_files_ ? std::min(plan_.wake(now), check_files_at_) : plan_.wake(now));
  auto seeds = plan_.seeds(now);
  auto listed = plan_.listed_seeds();
  const bool has_named_first = std::exchange(had_lookup_, has_lookup()) != has_lookup();
  if (seeds == reported_seeds_ && listed == listed_seeds_ && !has_named_first) return;
  listed_seeds_ = std::move(listed);
  reported_seeds_ = seeds;
  on_change_(std::move(seeds));
}

void discovery::check_files(time_point now) {
  if (now < check_files_at_) return;
  check_files_at_ = now + file_interval;
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    const auto* file = std::get_if<seed_file>(&sources_[i].location);
    if (file == nullptr) continue;
    has_files_ = true;
    const std::size_t stamp = file_stamp(file->path);
    if (std::exchange(stamps_[i], stamp) != stamp) plan_.changed(i, now);
  }
}

void discovery::on_answer(std::size_t source, const seed_answer& answer) {
  const auto health_change = plan_.answered(source, answer, home_.now());
  const std::string& name = sources_[source].text;
  if (health_change == discovery_plan::health_change::faulty) {
    home_.log().warn("seed source failed source={} addresses={} reason={}", name,
                     answer.addresses.size(), answer.fault);
  } else if (health_change == discovery_plan::health_change::works_again) {
    home_.log().info("seed source works again source={} addresses={}", name,
                     answer.addresses.size());
  }
  home_.arm(*this, home_.now());
  lookups_[source].reset();  // This destroys the lookup that is calling, so it comes last.
}

}  // namespace gossamer::discovery
