/** Converts between the model and the generated messages and gRPC statuses. Makes no decisions. */
@NullMarked
package io.flotilla.model.wire;

import org.jspecify.annotations.NullMarked;
