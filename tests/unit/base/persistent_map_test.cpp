#include <array>
#include <map>
#include <random>

#include <gtest/gtest.h>

#include <moldau/base/persistent_map.h>

namespace moldau {
namespace {

std::map<int, int> contents(const PersistentMap<int, int>& map) {
    return {map.begin(), map.end()};
}

TEST(PersistentMap, agrees_with_an_ordinary_map_over_random_changes) {
    std::mt19937 random(7);
    PersistentMap<int, int> map;
    std::map<int, int> expected;
    for (int step = 0; step < 20000; ++step) {
        const int key = static_cast<int>(random() % 500);
        if (random() % 2 == 0) {
            map.set(key, step);
            expected[key] = step;
        } else {
            map.erase(key);
            expected.erase(key);
        }
        ASSERT_EQ(map.size(), expected.size());
        ASSERT_EQ(map.contains(key), expected.contains(key));
    }
    EXPECT_EQ(contents(map), expected);
}

TEST(PersistentMap, a_copy_keeps_what_it_had) {
    PersistentMap<int, int> map;
    for (int i = 0; i < 100; ++i) map.set(i, i);
    const auto before = map;
    for (int i = 0; i < 100; i += 2) map.erase(i);
    map.set(1, -1);
    EXPECT_EQ(before.size(), 100U);
    EXPECT_EQ(*before.find(1), 1);
    EXPECT_EQ(*before.find(42), 42);
    EXPECT_EQ(map.size(), 50U);
}

TEST(PersistentMap, lower_bound_begins_at_the_first_key_that_is_not_less) {
    PersistentMap<int, int> map;
    for (int i = 0; i < 50; ++i) map.set(2 * i, i);
    std::vector<int> rest;
    for (auto at = map.lower_bound(91); at != map.end(); ++at) rest.push_back(at->first);
    EXPECT_EQ(rest, (std::vector<int>{92, 94, 96, 98}));
    EXPECT_TRUE(map.lower_bound(99) == map.end());
}

TEST(PersistentMap, erases_few_or_many_by_a_predicate) {
    for (const int every : {1, 2, 100, 5000}) {
        PersistentMap<int, int> map;
        for (int key = 1; key <= 1000; ++key) map.set(key, key);
        const auto copy = map;
        std::map<int, int> expected = contents(map);
        map.erase_if([every](int key, int) { return key % every == 0; });
        std::erase_if(expected, [every](const auto& item) { return item.first % every == 0; });
        EXPECT_EQ(contents(map), expected);
        EXPECT_EQ(map.size(), expected.size());
        EXPECT_EQ(copy.size(), 1000U);
    }
}

TEST(PersistentMap, equality_ignores_the_shape_of_the_tree) {
    std::mt19937 random(11);
    std::array<PersistentMap<int, int>, 2> maps;
    int equal_count = 0;
    for (int step = 0; step < 20000; ++step) {
        if (step % 20 == 0) maps[1] = maps[0];
        PersistentMap<int, int>& map = maps.at(random() % 2);
        const int key = static_cast<int>(random() % 8);
        if (random() % 3 == 0) {
            map.erase(key);
        } else {
            map.set(key, random() % 8 == 0 ? 1 : 0);
        }
        ASSERT_EQ(maps[0] == maps[1], contents(maps[0]) == contents(maps[1]));
        equal_count += maps[0] == maps[1] ? 1 : 0;
    }
    EXPECT_GT(equal_count, 1000);
}

struct CountedValue {
    int* comparisons;
    bool operator==(const CountedValue& /*other*/) const { return ++*comparisons > 0; }
};

TEST(PersistentMap, equality_skips_shared_nodes) {
    int comparisons = 0;
    PersistentMap<int, CountedValue> map;
    for (int key = 0; key < 10000; ++key) map.set(key, {&comparisons});
    auto copy = map;
    copy.set(7777, {&comparisons});
    EXPECT_TRUE(map == copy);
    EXPECT_LT(comparisons, 20);
}

struct ParityMarks {
    bool has_odd = false;
    static ParityMarks of(int value) { return {value % 2 != 0}; }
    ParityMarks operator|(ParityMarks other) const { return {has_odd || other.has_odd}; }
    bool intersects(ParityMarks other) const { return has_odd && other.has_odd; }
};

TEST(PersistentMap, marks_follow_changes_in_place_that_leave_copies_alone) {
    std::mt19937 random(3);
    PersistentMap<int, int, ParityMarks> map, copy;
    std::map<int, int> expected, expected_copy;
    for (int step = 0; step < 5000; ++step) {
        const int key = static_cast<int>(random() % 200);
        if (!map.contains(key)) {
            map.set(key, expected[key] = step);
        } else if (random() % 4 == 0) {
            map.erase(key);
            expected.erase(key);
        } else {
            map.update(key, [](int& value) { ++value; });
            ++expected[key];
        }
        std::vector<int> found, odd;
        for (const auto& [each, value] : map.matching({true}, &key)) found.push_back(each);
        for (const auto& [each, value] : expected)
            if (each > key && value % 2 != 0) odd.push_back(each);
        ASSERT_EQ(found, odd);
        if (random() % 50 != 0) continue;
        ASSERT_EQ((std::map<int, int>(copy.begin(), copy.end())), expected_copy);
        copy = map;
        expected_copy = expected;
    }
}

}  // namespace
}  // namespace moldau
