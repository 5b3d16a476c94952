package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads a node's addresses. Malformed ones are skipped, because a broken file must not keep a node from stopping. */
final class Endpoints {
    private static final Pattern VOTER = Pattern.compile("([0-9]{1,9})@([^,\\s]+)");

    private Endpoints() {}

    /** An empty host means all addresses. */
    static Optional<Endpoint> parse(String text) {
        try {
            return Optional.of(Endpoint.parse(text.strip().replaceFirst("^:(?=[0-9])", "0.0.0.0:")));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Parses {@code NAME://HOST:PORT,...}. */
    static Map<String, Endpoint> listeners(String text) {
        Map<String, Endpoint> listeners = new LinkedHashMap<>();
        for (String entry : text.split(",", -1)) {
            String[] parts = entry.strip().split("://", 2);
            parse(parts[parts.length - 1]).ifPresent(endpoint -> listeners.putIfAbsent(parts[0], endpoint));
        }
        return listeners;
    }

    /** Parses {@code ID@HOST:PORT,...}. */
    static Map<Integer, Endpoint> voters(String text) {
        Map<Integer, Endpoint> voters = new LinkedHashMap<>();
        VOTER.matcher(text)
                .results()
                .forEach(voter -> parse(voter.group(2))
                        .ifPresent(endpoint -> voters.put(Integer.valueOf(voter.group(1)), endpoint)));
        return voters;
    }

    static String format(Map<Integer, Endpoint> voters) {
        return ShellOutput.join(
                ",",
                voters.entrySet().stream()
                        .map(voter -> voter.getKey() + "@" + voter.getValue())
                        .toList());
    }

    static Endpoint plus(Endpoint endpoint, int ports) {
        return new Endpoint(endpoint.host(), endpoint.port() + ports);
    }
}
