#include <unistd.h>

#include <moldau/posix/descriptor.h>

namespace moldau::posix {

Descriptor::~Descriptor() {
    if (number_ >= 0) ::close(number_);
}

}  // namespace moldau::posix
