/** The schema registry on every broker: parsing, compatibility checks, ACLs and retries. It knows no gRPC. */
@NullMarked
package io.flotilla.gateway.schema;

import org.jspecify.annotations.NullMarked;
