#pragma once
// A reference to a callable. A function that takes one is compiled once, whereas a template is compiled for each
// caller.

#include <type_traits>
#include <utility>

namespace moldau {

template <class Signature>
class FunctionRef;

/// The callable must outlive it.
template <class R, class... Args>
class FunctionRef<R(Args...)> {
 public:
    template <class F>
        requires(!std::is_same_v<F, FunctionRef>)
    FunctionRef(const F& callable) : callable_(&callable), call_(&call<F>) {}

    R operator()(Args... arguments) const { return call_(callable_, std::forward<Args>(arguments)...); }

 private:
    template <class F>
    static R call(const void* callable, Args... arguments) {
        return (*static_cast<const F*>(callable))(std::forward<Args>(arguments)...);
    }

    const void* callable_;
    R (*call_)(const void*, Args...);
};

}  // namespace moldau
