#pragma once

#include <utility>

namespace moldau::posix {

/// Owns a file descriptor. A negative number stands for none.
class Descriptor {
 public:
    explicit Descriptor(int number) : number_(number) {}
    Descriptor(Descriptor&& other) noexcept : number_(other.release()) {}
    Descriptor& operator=(Descriptor&&) = delete;
    ~Descriptor();

    int get() const { return number_; }
    int release() { return std::exchange(number_, -1); }

 private:
    int number_;
};

}  // namespace moldau::posix
