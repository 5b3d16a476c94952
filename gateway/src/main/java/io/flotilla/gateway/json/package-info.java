/** Converts keys and values between JSON and their schemas' encodings. Must not know gRPC, or any kind of stream. */
@NullMarked
package io.flotilla.gateway.json;

import org.jspecify.annotations.NullMarked;
