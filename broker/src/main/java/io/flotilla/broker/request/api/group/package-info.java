/** Consumer group requests, their routing to coordinators, and consumer lag. Must not know the transport. */
@NullMarked
package io.flotilla.broker.request.api.group;

import org.jspecify.annotations.NullMarked;
