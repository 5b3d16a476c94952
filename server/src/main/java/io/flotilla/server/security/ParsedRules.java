package io.flotilla.server.security;

import io.flotilla.broker.request.security.PrincipalMapper;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Parses principal rules, and keeps the latest result. Rules that do not parse map no name. Thread-safe. */
final class ParsedRules implements Function<String, PrincipalMapper> {
    private static final PrincipalMapper NONE = name -> Optional.empty();

    private final Function<String, PrincipalMapper> parser;
    private volatile Map.Entry<String, PrincipalMapper> last;

    /** @param initial rules that the parser accepts */
    ParsedRules(Function<String, PrincipalMapper> parser, String initial) {
        this.parser = parser;
        this.last = Map.entry(initial, parser.apply(initial));
    }

    @Override
    public PrincipalMapper apply(String rules) {
        Map.Entry<String, PrincipalMapper> known = last;
        if (!known.getKey().equals(rules)) {
            try {
                known = Map.entry(rules, parser.apply(rules));
            } catch (IllegalArgumentException e) {
                known = Map.entry(rules, NONE);
            }
            last = known;
        }
        return known.getValue();
    }
}
