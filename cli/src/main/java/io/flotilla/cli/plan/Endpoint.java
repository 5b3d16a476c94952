package io.flotilla.cli.plan;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An address in a node's file. Malformed ones are skipped, because a broken file must not keep a node from stopping.
 */
record Endpoint(String host, int port) {
    private static final Pattern SYNTAX = Pattern.compile("(\\S*):([0-9]{1,5})");
    private static final Pattern VOTER = Pattern.compile("([0-9]{1,9})@([^,\\s]+)");

    static Optional<Endpoint> parse(String text) {
        Matcher parts = SYNTAX.matcher(text.strip());
        return parts.matches()
                ? Optional.of(new Endpoint(parts.group(1), Integer.parseInt(parts.group(2))))
                : Optional.empty();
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

    Endpoint plus(int ports) {
        return new Endpoint(host, port + ports);
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
