#pragma once
// PersistentMap: an ordered map whose copies cost nothing and share their nodes. A change copies the O(log n) shared
// nodes on its path (an AVL tree), so that an image of ten thousand topics and the next one with one topic more have
// nearly all in common. Shared nodes are immutable: copies may be read on any shard.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

namespace moldau {

/// Returns true if `pointer` has no more than `owners` owners. All that former owners have read happens before then.
template <class T>
bool is_unshared(const std::shared_ptr<T>& pointer, long owners = 1) {
    if (pointer.use_count() > owners) return false;
#if __has_feature(thread_sanitizer)
    static_cast<void>(std::shared_ptr<T>(pointer));  // it knows no fences, but the release of a copy synchronises too
#endif
    std::atomic_thread_fence(std::memory_order_acquire);
    return true;
}

struct NoMarks {
    static NoMarks of(const auto& /*value*/) { return {}; }
    NoMarks operator|(NoMarks /*other*/) const { return {}; }
};

/// `Marks` is a set of bits, which `Marks::of(value)` derives from a value. Each node has the union of its tree, so
/// matching() skips the values without a mark.
template <class Key, class Value, class Marks = NoMarks>
class PersistentMap {
    struct Node;
    using NodePtr = std::shared_ptr<Node>;
    using ItemPtr = std::shared_ptr<std::pair<Key, Value>>;

    struct Node {
        ItemPtr item;  // of its own: a copied path shares what it holds
        NodePtr left, right;
        Marks own_marks;
        Marks marks{};         // of the tree under it
        int height = 0;        // of the tree under it: 1 + the higher child's
        std::size_t size = 0;  // of the tree under it: 1 + both children's
    };

 public:
    using value_type = std::pair<Key, Value>;

    /// In order of key. Valid as long as the map, or a copy of it, is unchanged.
    class Iterator {
     public:
        using iterator_category = std::forward_iterator_tag;
        using value_type = std::pair<Key, Value>;
        using difference_type = std::ptrdiff_t;
        using pointer = const value_type*;
        using reference = const value_type&;

        Iterator() = default;
        reference operator*() const { return *path_.back()->item; }
        pointer operator->() const { return path_.back()->item.get(); }
        Iterator& operator++() {
            const Node* next = path_.back()->right.get();
            path_.pop_back();
            descend(next);
            return *this;
        }
        Iterator operator++(int) {
            Iterator before = *this;
            ++*this;
            return before;
        }
        friend bool operator==(const Iterator& a, const Iterator& b) {
            return a.path_.empty() || b.path_.empty() ? a.path_.empty() == b.path_.empty()
                                                      : a.path_.back() == b.path_.back();
        }

     private:
        friend class PersistentMap;
        void descend(const Node* node) {
            for (; node != nullptr; node = node->left.get()) path_.push_back(node);
        }
        std::vector<const Node*> path_;  // the node itself, below it those that come later
    };

    std::size_t size() const { return size_of(root_); }
    bool empty() const { return root_ == nullptr; }
    Iterator begin() const {
        Iterator first;
        first.descend(root_.get());
        return first;
    }
    Iterator end() const { return {}; }

    /// The first whose key is not less than `key`.
    template <class K>
    Iterator lower_bound(const K& key) const {
        Iterator found;
        for (const Node* node = root_.get(); node != nullptr;) {
            if (node->item->first < key) {
                node = node->right.get();
            } else {
                found.path_.push_back(node);
                node = node->left.get();
            }
        }
        return found;
    }

    /// Null when there is none.
    template <class K>
    const Value* find(const K& key) const {
        const Node* node = root_.get();
        while (node != nullptr) {
            if (key < node->item->first) {
                node = node->left.get();
            } else if (node->item->first < key) {
                node = node->right.get();
            } else {
                return &node->item->second;
            }
        }
        return nullptr;
    }
    template <class K>
    bool contains(const K& key) const {
        return find(key) != nullptr;
    }

    /// Returns the union of the marks of all values.
    Marks marks() const { return root_ == nullptr ? Marks{} : root_->marks; }
    /// The items with one of some marks, in order of key. Valid as an iterator is.
    struct Matches {
        const Node* root;
        Marks wanted;
        const value_type* item;

        Matches begin() const { return *this; }
        std::default_sentinel_t end() const { return {}; }
        const value_type& operator*() const { return *item; }
        void operator++() { item = next_match(root, &item->first, wanted); }
        bool operator==(std::default_sentinel_t /*end*/) const { return item == nullptr; }
    };
    /// `after`: only higher keys count; may be null.
    Matches matching(Marks wanted, const Key* after = nullptr) const {
        return {root_.get(), wanted, next_match(root_.get(), after, wanted)};
    }

    /// Inserts or replaces.
    void set(Key key, Value value) { insert(root_, std::move(key), std::move(value)); }
    /// Calls `change(value)`, which is cheaper than set(). Requires: the key is there.
    template <class K, class Change>
    void update(const K& key, Change change) {
        update(root_, key, change);
    }
    template <class K>
    void erase(const K& key) {
        if (contains(key)) root_ = erased(root_, key);
    }
    /// Erases the items for which `is_erased(key, value)` holds, in linear time.
    template <class Predicate>
    void erase_if(Predicate is_erased) {
        std::vector<const ItemPtr*> kept;
        std::vector<Key> few;
        const std::size_t most = size() / 32;  // for which erasing is quicker than a new tree
        const auto visit = [&](const auto& self, const NodePtr& node) -> void {
            if (node == nullptr) return;
            self(self, node->left);
            if (!is_erased(std::as_const(node->item->first), std::as_const(node->item->second))) {
                kept.push_back(&node->item);
            } else if (few.size() <= most) {
                few.push_back(node->item->first);
            }
            self(self, node->right);
        };
        visit(visit, root_);
        if (few.size() > most) {
            root_ = tree_of(kept);
        } else {
            for (const Key& key : few) erase(key);
        }
    }
    void clear() { root_ = nullptr; }

    /// Skips the nodes that both share, so a map and its changed copy are compared in O(log n) for each change.
    friend bool operator==(const PersistentMap& a, const PersistentMap& b) { return have_same_items(a.root_, b.root_); }

 private:
    static bool have_same_items(const NodePtr& a, const NodePtr& b) {
        if (a == b) return true;
        if (size_of(a) != size_of(b)) return false;
        if (size_of(a->left) == size_of(b->left))
            return *a->item == *b->item && have_same_items(a->left, b->left) && have_same_items(a->right, b->right);
        // The trees have different shapes.
        Iterator of_a;
        Iterator of_b;
        of_a.descend(a.get());
        of_b.descend(b.get());
        return std::equal(of_a, Iterator(), of_b);
    }

    static std::size_t size_of(const NodePtr& node) { return node == nullptr ? 0 : node->size; }
    static int height_of(const NodePtr& node) { return node == nullptr ? 0 : node->height; }

    static ItemPtr item_of(Key&& key, Value&& value) {
        return std::make_shared<value_type>(std::move(key), std::move(value));
    }

    static void refresh(Node& node) {
        node.height = 1 + std::max(height_of(node.left), height_of(node.right));
        node.size = 1 + size_of(node.left) + size_of(node.right);
        node.marks = node.own_marks;
        if (node.left != nullptr) node.marks = node.marks | node.left->marks;
        if (node.right != nullptr) node.marks = node.marks | node.right->marks;
    }

    static NodePtr make(ItemPtr item, NodePtr left, NodePtr right) {
        const Marks marks = Marks::of(item->second);
        NodePtr node = std::make_shared<Node>(Node{std::move(item), std::move(left), std::move(right), marks});
        refresh(*node);
        return node;
    }

    static NodePtr tree_of(std::span<const ItemPtr* const> sorted) {
        if (sorted.empty()) return nullptr;
        const std::size_t middle = sorted.size() / 2;
        return make(*sorted[middle], tree_of(sorted.first(middle)), tree_of(sorted.subspan(middle + 1)));
    }

    /// Requires: all nodes above `shared` belong to this map alone.
    template <class T>
    static T& unshare(std::shared_ptr<T>& shared) {
        if (!is_unshared(shared)) shared = std::make_shared<T>(*shared);
        return *shared;
    }

    static const value_type* next_match(const Node* node, const Key* after, const Marks& wanted) {
        if (node == nullptr || !node->marks.intersects(wanted)) return nullptr;
        if (after != nullptr && !(*after < node->item->first)) return next_match(node->right.get(), after, wanted);
        if (const value_type* found = next_match(node->left.get(), after, wanted)) return found;
        return node->own_marks.intersects(wanted) ? node->item.get() : next_match(node->right.get(), nullptr, wanted);
    }

    /// Joins two trees whose heights differ by at most two.
    static NodePtr balanced(ItemPtr item, NodePtr left, NodePtr right) {
        if (height_of(left) > height_of(right) + 1) {
            if (height_of(left->left) >= height_of(left->right)) {
                return make(left->item, left->left, make(std::move(item), left->right, std::move(right)));
            }
            const NodePtr middle = left->right;
            return make(middle->item, make(left->item, left->left, middle->left),
                        make(std::move(item), middle->right, std::move(right)));
        }
        if (height_of(right) > height_of(left) + 1) {
            if (height_of(right->right) >= height_of(right->left)) {
                return make(right->item, make(std::move(item), std::move(left), right->left), right->right);
            }
            const NodePtr middle = right->left;
            return make(middle->item, make(std::move(item), std::move(left), middle->left),
                        make(right->item, middle->right, right->right));
        }
        return make(std::move(item), std::move(left), std::move(right));
    }

    static void insert(NodePtr& tree, Key&& key, Value&& value) {
        if (tree == nullptr) {
            tree = make(item_of(std::move(key), std::move(value)), nullptr, nullptr);
            return;
        }
        Node& node = unshare(tree);
        if (key < node.item->first) {
            insert(node.left, std::move(key), std::move(value));
        } else if (node.item->first < key) {
            insert(node.right, std::move(key), std::move(value));
        } else {
            node.own_marks = Marks::of(value);
            node.item = item_of(std::move(key), std::move(value));
        }
        refresh(node);
        if (std::abs(height_of(node.left) - height_of(node.right)) > 1)
            tree = balanced(node.item, node.left, node.right);
    }

    template <class K, class Change>
    static void update(NodePtr& tree, const K& key, Change& change) {
        Node& node = unshare(tree);
        if (key < node.item->first) {
            update(node.left, key, change);
        } else if (node.item->first < key) {
            update(node.right, key, change);
        } else {
            change(unshare(node.item).second);
            node.own_marks = Marks::of(node.item->second);
        }
        if constexpr (!std::is_same_v<Marks, NoMarks>) refresh(node);
    }

    static NodePtr without_first(const NodePtr& node) {
        if (node->left == nullptr) return node->right;
        return balanced(node->item, without_first(node->left), node->right);
    }

    template <class K>
    static NodePtr erased(const NodePtr& node, const K& key) {
        if (key < node->item->first) return balanced(node->item, erased(node->left, key), node->right);
        if (node->item->first < key) return balanced(node->item, node->left, erased(node->right, key));
        if (node->left == nullptr) return node->right;
        if (node->right == nullptr) return node->left;
        const Node* next = node->right.get();
        while (next->left != nullptr) next = next->left.get();
        return balanced(next->item, node->left, without_first(node->right));
    }

    NodePtr root_;
};

}  // namespace moldau
