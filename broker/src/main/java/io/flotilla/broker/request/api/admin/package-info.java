/** Topic, config, replica and quorum administration. Must not know the transport. */
@NullMarked
package io.flotilla.broker.request.api.admin;

import org.jspecify.annotations.NullMarked;
