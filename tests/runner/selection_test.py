"""The choice of suites for CI, and its table against the suites of the build folder BUILD_FOLDER."""

import os
import random
import unittest
from fnmatch import fnmatchcase
from pathlib import Path

import plan
from selection import DIRECT, INDIRECT, OWN_TEST, Suite, names_suite, next_batch, seconds_of, select


class Table(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.suites = plan.suites_of(Path(os.environ["BUILD_FOLDER"]))
        cls.files = plan.tree(plan.ROOT).files
        cls.rules = plan.rules()

    def ranks(self, path):
        return {suite.name: rank for suite, rank in select([path], self.suites, self.rules).items()}

    def test_each_pattern_matches_something(self):
        for rule in self.rules:
            for pattern in rule["paths"]:
                self.assertTrue(any(fnmatchcase(name, pattern) for name in self.files), pattern)
            for pattern in rule["suites"]:
                self.assertTrue(any(names_suite(pattern, suite.name) for suite in self.suites), pattern)

    def test_each_source_of_the_product_has_a_rule(self):
        patterns = [pattern for rule in self.rules if not rule.get("is_indirect") for pattern in rule["paths"]]
        sources = [name for name in self.files
                   if not name.startswith("tests/") and name.endswith((".cpp", ".hpp", ".cjs", ".mjs"))]
        self.assertEqual([name for name in sources if not any(fnmatchcase(name, pattern) for pattern in patterns)], [],
                         "these files need a rule in tests/runner/selection.toml")

    def test_a_changed_test_selects_itself(self):
        variants = ("", "_front_remote", "_front_request")
        self.assertEqual(self.ranks("tests/node/http.test.mjs"), {f"node_http{variant}": OWN_TEST for variant in variants})
        self.assertEqual(self.ranks("tests/unit/config/fleet_test.cpp"), {"config_test": OWN_TEST})

    def test_a_helper_selects_the_suites_of_its_folder(self):
        self.assertEqual(self.ranks("tests/node/lib/any.mjs")["node_cluster_faults"], INDIRECT)

    def test_only_a_lock_file_selects_the_controls(self):
        ranks = self.ranks("gateway/npm_package/register.cjs") | self.ranks("gateway/engineio/any.cpp")
        self.assertEqual(ranks["node_http"], DIRECT)
        self.assertEqual([name for name in ranks if name.endswith("_of_node")], [])
        self.assertIn(DIRECT, [rank for name, rank in self.ranks("tests/node/package-lock.json").items() if "_of_node" in name])

    def test_the_controls_of_node_applications_are_in_no_tier_of_ci(self):
        self.assertEqual([suite.name for suite in self.suites if suite.name.endswith("_control")], [])

    def test_a_public_header_selects_released_programs_and_a_protocol_its_simulation(self):
        self.assertEqual(self.ranks("gateway/include/gossamer/server.hpp")["compat_headers"], DIRECT)
        self.assertEqual(self.ranks("runtime/membership/swim.cpp")["simulation_membership"], DIRECT)


def suite_named(name, share=1, targets=()):
    return Suite(name, "tests/any", frozenset(), share, frozenset(targets))


class Budget(unittest.TestCase):
    def test_a_changed_test_precedes_cheaper_suites_unless_it_cannot_fit(self):
        ranks = {suite_named("own"): OWN_TEST, suite_named("cheap"): DIRECT}
        costs = {"suites": {"own": 50, "cheap": 10}, "targets": {}}
        for seconds_left, names in ((120, ["own", "cheap"]), (100, ["own"]), (99, ["cheap"]), (19, []), (-5, [])):
            self.assertEqual([suite.name for suite in next_batch(ranks, costs, 2, seconds_left)], names)

    def test_suites_share_the_machine_and_their_targets(self):
        batch = [suite_named(name, share=0.5, targets=("library", name)) for name in "abc"]
        costs = {"suites": dict.fromkeys("abc", 10), "targets": dict.fromkeys(("library", *"abc"), 100)}
        self.assertEqual(seconds_of(batch, costs, 2), 200 + 15)

    def test_the_limit_holds_on_a_machine_that_is_half_as_fast(self):
        for seed in range(20):
            chance = random.Random(seed)
            ranks = {suite_named(str(number), chance.choice((0.25, 1)), [number]): chance.randrange(3) for number in range(60)}
            costs = {"suites": {suite.name: chance.randrange(1, 200) for suite in ranks}, "targets": {}}
            seconds_left = 1200
            while batch := next_batch(ranks, costs, 2, seconds_left):
                seconds_left -= 2 * seconds_of(batch, costs, 2)
                ranks = {suite: rank for suite, rank in ranks.items() if suite not in batch}
            self.assertTrue(0 <= seconds_left < 200, (seed, seconds_left))


if __name__ == "__main__":
    unittest.main()
