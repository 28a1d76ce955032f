// The invariants of the cutover function, for arbitrary inputs and for arbitrary histories.
#include "core/operator/objects/cutover.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/operator/pass/cutover_report.h"

namespace rq::op {
namespace {

using Mode = DiscoveryMode;

constexpr int kInputsEach = 200;  // for each of RapidCheck's cases, since most invariants are about a few of them

template <class T>
T one_of(std::initializer_list<T> values) {
  return *rc::gen::elementOf(std::vector<T>(values));
}

// Inputs from the bits of a number. They include states that only a person who edits objects can cause.
CutoverInputs inputs_from(std::uint64_t bits) {
  const auto draw = [&](std::uint64_t bound) { return static_cast<std::int64_t>(std::exchange(bits, bits / bound) % bound); };
  const auto mostly = [&](std::int64_t usual) { return std::min(draw(7), usual); };
  CutoverInputs in;
  in.enabled = draw(2) == 1;
  in.decommission_confirmed = draw(2) == 1 && !in.enabled;
  in.nonce = draw(2) == 1 ? "a" : "b";
  in.discovery_replicas = 2 + draw(2);
  in.brokers = mostly(3);
  in.brokers_ready = mostly(in.brokers);
  in.brokers_current = draw(2) == 1;
  if (const std::int64_t kind = draw(4); kind > 0) in.gateways = kind == 1 ? 0 : 3;
  in.gateways_updated = mostly(3);
  in.gateways_current = mostly(3);
  in.deployment = static_cast<Mode>(draw(3));
  in.template_labelled = draw(8) > 0;
  in.deployment_available = draw(2) == 1;
  in.route = static_cast<Mode>(draw(3));
  in.ready_direct = draw(5);
  in.ready_kodo = draw(5);
  in.ready_unlabelled = draw(8) == 0 ? 2 : 0;
  in.now = WallTime{1'800'000'000 * kSecond};
  in.was_active = draw(3) == 0;
  if (draw(2) == 1) {
    constexpr std::int64_t kAges[] = {-3'600, 0, 629, 630, 3'000};
    in.advertised_since = WallTime{in.now.ns - kAges[draw(5)] * kSecond};
    in.baseline = "a";
  }
  return in;
}

template <class Check>
void for_any_inputs(Check check) {
  std::uint64_t bits = *rc::gen::resize(100, rc::gen::arbitrary<std::uint64_t>());
  for (int i = 0; i < kInputsEach; ++i) {
    bits = bits * 6'364'136'223'846'793'005ULL + 1'442'695'040'888'963'407ULL;
    check(inputs_from(bits >> 11));
  }
}

template <class Check>
void for_any_step(Check check) {
  for_any_inputs([&](const CutoverInputs& in) {
    if (!is_decommission_blocked(in)) check(in, next_cutover(in));
  });
}

std::int64_t ready_in(const CutoverInputs& in, Mode mode) {
  if (mode == Mode::none) return in.ready_direct + in.ready_kodo + in.ready_unlabelled;
  return mode == Mode::kodo ? in.ready_kodo : in.ready_direct;
}
bool is_full(const CutoverInputs& in, Mode mode) { return ready_in(in, mode) >= in.discovery_replicas; }
bool has_three_gateways(const CutoverInputs& in) {
  return in.gateways == 3 && in.gateways_updated == 3 && in.gateways_current == 3;
}

RC_GTEST_PROP(Cutover, K_01_a_selector_that_names_a_mode_never_loses_it, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    RC_ASSERT(out.topology.mode != Mode::none);
    if (in.route != Mode::none) RC_ASSERT(out.topology.route != Mode::none && current_topology(in).route != Mode::none);
    // Only Pods without the label, or a loss that the status does not have yet, keep a selector without it.
    if (out.topology.route == Mode::none) RC_ASSERT(!in.template_labelled || in.ready_unlabelled > 0 || in.advertised_since);
  });
}

RC_GTEST_PROP(Cutover, K_02_K_59_the_selector_moves_only_to_a_mode_whose_Pods_are_all_Ready, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    if (in.deployment == Mode::none || !out.topology.profile || out.topology.route == in.route) return;
    if (in.route != Mode::none || is_full(in, Mode::kodo) || is_full(in, Mode::direct))
      RC_ASSERT(is_full(in, out.topology.route));
  });
}

RC_GTEST_PROP(Cutover, K_03_the_selector_leaves_a_failing_mode_only_for_a_healthy_one, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    if (in.deployment == Mode::none || in.route == Mode::none || !out.topology.profile || is_full(in, in.route)) return;
    const Mode other = in.route == Mode::kodo ? Mode::direct : Mode::kodo;
    RC_ASSERT(out.topology.route == (is_full(in, other) ? other : in.route));
  });
}

RC_GTEST_PROP(Cutover, K_04_K_35_discovery_enters_Kodo_mode_only_behind_three_current_Gateways, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    const bool was_kodo = in.deployment == Mode::kodo || (in.deployment == Mode::none && in.route == Mode::kodo);
    if (out.topology.mode == Mode::kodo && !was_kodo) RC_ASSERT(in.enabled && has_three_gateways(in));
  });
}

RC_GTEST_PROP(Cutover, K_05_Gateways_start_with_two_Ready_Brokers_and_outlive_them, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    if (in.enabled && in.gateways == 3) RC_ASSERT(out.topology.gateways == 3);
    if (current_topology(in).gateways == 0)
      RC_ASSERT((out.topology.gateways == 3) == (in.enabled && in.brokers >= 2 && in.brokers_ready >= 2));
  });
}

RC_GTEST_PROP(Cutover, K_06_K_12_K_45_a_disruption_needs_every_gate_and_a_stored_start_of_the_grace, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    if (!in.enabled) return;
    const bool waited = in.advertised_since && in.now.ns - in.advertised_since->ns >= 630 * kSecond;
    const bool confirmed = in.baseline && *in.baseline != in.nonce;
    RC_ASSERT(out.disruptions_allowed == (has_three_gateways(in) && out.advertised && waited && confirmed));
    // Whoever is held up is told why.
    RC_ASSERT(out.disruptions_allowed == cutover_wait(in, out, {}).message.empty());
  });
}

RC_GTEST_PROP(Cutover, K_07_K_09_the_baseline_is_the_nonce_at_the_advertisement, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    RC_ASSERT(out.baseline.has_value() == out.advertised);
    if (out.advertised && !in.baseline) RC_ASSERT(out.baseline == in.nonce && !out.restart_confirmed);
    if (out.advertised && in.baseline) RC_ASSERT(out.baseline == in.baseline);
  });
}

RC_GTEST_PROP(Cutover, K_08_setting_the_nonce_back_withdraws_the_confirmation, ()) {
  for_any_step([](CutoverInputs in, const Cutover& out) {
    if (!out.restart_confirmed) return;
    in.nonce = *out.baseline;
    const Cutover after = next_cutover(in);
    RC_ASSERT(after.advertised && !after.restart_confirmed && !after.disruptions_allowed);
  });
}

RC_GTEST_PROP(Cutover, K_10_a_lost_advertisement_clears_the_fence_and_the_grace, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    const bool lost = !is_full(in, Mode::kodo) || out.topology.route != Mode::kodo || out.topology.mode != Mode::kodo ||
                      (in.advertised_since && in.route == Mode::direct);
    if (lost) RC_ASSERT(!out.advertised && !out.baseline && !out.restart_confirmed && !out.grace_elapsed);
  });
}

RC_GTEST_PROP(Cutover, K_11_a_lost_Gateway_holds_disruptions_and_keeps_the_fence, ()) {
  for_any_step([](CutoverInputs in, const Cutover& out) {
    if (!out.advertised || in.deployment != Mode::kodo) return;
    in.gateways_updated = in.gateways_current = 2;
    const Cutover after = next_cutover(in);
    RC_ASSERT(!after.disruptions_allowed && after.advertised && after.topology == out.topology);
    RC_ASSERT(after.baseline == out.baseline && after.restart_confirmed == out.restart_confirmed);
  });
}

RC_GTEST_PROP(Cutover, K_13_a_pass_that_stops_early_keeps_mode_route_and_Gateways, ()) {
  for_any_inputs([](const CutoverInputs& in) {
    const Topology kept = current_topology(in);
    if (in.deployment != Mode::none) RC_ASSERT(kept.mode == in.deployment);
    if (in.gateways != 3) return;
    RC_ASSERT(kept.frozen && kept.profile && kept.gateways == 3);
    if (in.route != Mode::none) RC_ASSERT(kept.route == in.route);
  });
}

RC_GTEST_PROP(Cutover, K_14_an_unconfirmed_decommission_is_blocked_and_frozen, ()) {
  for_any_inputs([](const CutoverInputs& in) {
    const bool serves_kodo = in.gateways == 3 || in.deployment == Mode::kodo || in.advertised_since;
    if (!in.enabled && !in.decommission_confirmed && serves_kodo)
      RC_ASSERT(is_decommission_blocked(in) && current_topology(in).frozen);
    if (in.enabled || in.decommission_confirmed) RC_ASSERT(!is_decommission_blocked(in));
  });
}

RC_GTEST_PROP(Cutover, K_15_Gateways_are_deleted_only_behind_an_available_direct_discovery, ()) {
  for_any_step([](const CutoverInputs& in, const Cutover& out) {
    if (in.gateways != 3 || out.topology.gateways == 3) return;
    RC_ASSERT(in.decommission_confirmed && in.route == Mode::direct && in.deployment == Mode::direct);
    RC_ASSERT(in.deployment_available && is_full(in, Mode::direct));
  });
}

RC_GTEST_PROP(Cutover, K_16_nothing_brings_decommissioned_Gateways_back, ()) {
  for_any_inputs([](CutoverInputs in) {
    in.enabled = in.was_active = false;
    in.gateways.reset();
    in.advertised_since.reset();
    if (in.deployment == Mode::kodo) in.deployment = Mode::direct;
    if (in.route == Mode::kodo) in.route = Mode::direct;
    RC_ASSERT(!is_decommission_blocked(in));
    for (const Topology& it : {current_topology(in), next_cutover(in).topology})
      RC_ASSERT(!it.profile && it.gateways == 0 && it.mode == Mode::direct && it.route != Mode::kodo);
  });
}

RC_GTEST_PROP(Cutover, K_17_K_47_a_deleted_Deployment_comes_back_in_Kodo_mode, ()) {
  for_any_inputs([](CutoverInputs in) {
    in.deployment = Mode::none;
    if (in.gateways == 3 && in.route != Mode::direct) RC_ASSERT(current_topology(in).mode == Mode::kodo);
    if (in.enabled && in.route == Mode::kodo) RC_ASSERT(next_cutover(in).topology.mode == Mode::kodo);
  });
}

// An operator's pass that may die after its writes and before its status, between arbitrary changes of the cluster.
class CutoverHistory {
 public:
  CutoverHistory() {
    in_ = {.enabled = true, .brokers = 3, .brokers_ready = 3, .gateways_updated = 3, .gateways_current = 3};
    in_.deployment = in_.route = Mode::direct;
    in_.ready_direct = in_.ready_kodo = 2;
  }

  void step() {
    const int event = *rc::gen::resize(100, rc::gen::inRange(0, 16));
    if (event == 0) in_.ready_kodo = one_of({0, 1, 2, 2, 2});
    if (event == 1) in_.ready_direct = one_of({2, 3});
    if (event == 2) in_.gateways_current = one_of({2, 3, 3});
    if (event == 3 || event == 4) in_.nonce = one_of({"", "a", "b"});
    if (event == 5) in_.route = Mode::direct;
    in_.now.ns += one_of({1, 5, 314, 629}) * kSecond;

    const Cutover out = next_cutover(in_);
    RC_ASSERT(next_cutover(in_) == out);
    if (in_.route != Mode::kodo) begun_.reset();
    if (out.disruptions_allowed) RC_ASSERT(begun_ && in_.now.ns - begun_->ns >= 630 * kSecond && in_.nonce != nonce_then_);
    in_.deployment = out.topology.mode;
    in_.route = out.topology.route;
    in_.gateways = out.topology.gateways;
    if (in_.route != Mode::kodo) begun_.reset();
    if (one_of({true, false, false, false, false})) return;
    in_.baseline = out.baseline;
    in_.advertised_since = out.advertised ? std::optional(in_.advertised_since.value_or(in_.now)) : std::nullopt;
    if (!out.advertised || begun_) return;
    begun_ = in_.now;
    nonce_then_ = in_.nonce;
  }

 private:
  CutoverInputs in_;
  std::optional<WallTime> begun_;  // since when the Service has really selected Kodo mode, as far as a status has said so
  std::string nonce_then_;
};

RC_GTEST_PROP(Cutover, K_20_K_58_no_history_allows_a_disruption_without_an_unbroken_grace_and_a_later_nonce, ()) {
  CutoverHistory history;
  for (int i = 0; i < 100; ++i) history.step();
}

}  // namespace
}  // namespace rq::op
