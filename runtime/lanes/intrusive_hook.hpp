// A circular doubly linked list whose members can remove themselves in O(1).
#pragma once

namespace gossamer::detail {

/// A hook outside any list has null pointers. The head of an empty list points to itself.
struct intrusive_hook {
  intrusive_hook* previous = nullptr;
  intrusive_hook* next = nullptr;

  [[nodiscard]] bool linked() const noexcept { return next != nullptr; }
  void unlink() noexcept {
    if (next == nullptr) return;
    previous->next = next;
    next->previous = previous;
    previous = next = nullptr;
  }
};

/// The head of a list, which does not own its members. The destructor unlinks them.
class intrusive_list {
 public:
  intrusive_list() noexcept { head_.previous = head_.next = &head_; }
  intrusive_list(const intrusive_list&) = delete;
  intrusive_list& operator=(const intrusive_list&) = delete;
  ~intrusive_list() {
    while (pop_front() != nullptr) {
    }
  }

  [[nodiscard]] bool empty() const noexcept { return head_.next == &head_; }
  void push_back(intrusive_hook& hook) noexcept {
    hook.previous = head_.previous;
    hook.next = &head_;
    head_.previous->next = &hook;
    head_.previous = &hook;
  }
  /// Unlinks and returns the first member. Returns nullptr if the list is empty.
  intrusive_hook* pop_front() noexcept {
    if (empty()) return nullptr;
    intrusive_hook* first = head_.next;
    first->unlink();
    return first;
  }
  /// Moves all members of `other` to the end of this list.
  void splice(intrusive_list& other) noexcept {
    if (other.empty()) return;
    other.head_.next->previous = head_.previous;
    head_.previous->next = other.head_.next;
    other.head_.previous->next = &head_;
    head_.previous = other.head_.previous;
    other.head_.previous = other.head_.next = &other.head_;
  }

 private:
  intrusive_hook head_;
};

}  // namespace gossamer::detail
