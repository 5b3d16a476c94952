package io.flotilla.model.call;

import java.util.Optional;
import java.util.function.UnaryOperator;

/** A certificate, ticket or token, whose principal depends on the cluster's settings. Thread-safe. */
public interface PrincipalSource {
    /**
     * The principal that it would have with other settings; empty if it would be refused.
     *
     * @param settings gives the value of a cluster key
     */
    Optional<String> principalWith(UnaryOperator<String> settings);
}
