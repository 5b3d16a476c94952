package io.flotilla.broker.request.security;

import io.flotilla.model.call.PrincipalSource;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.security.Acl;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** The principal of one certificate, ticket or token, which changes with the value of a key. Thread-safe. */
final class MappedPrincipal implements PrincipalSource {
    private final ListenerRules rules;
    private final BrokerConfigKey key;
    private final Function<String, Optional<String>> userByValue;
    private final String user;
    private volatile String checked;

    /** @param value the value of the key that has named this user */
    MappedPrincipal(
            ListenerRules rules,
            BrokerConfigKey key,
            Function<String, Optional<String>> userByValue,
            String value,
            String user) {
        this.rules = rules;
        this.key = key;
        this.userByValue = userByValue;
        this.checked = value;
        this.user = user;
    }

    String principal() {
        return Acl.USER + user;
    }

    /** False once the key has a value that names another user, or none. */
    boolean isCurrent() {
        String value = rules.current(key);
        if (!value.equals(checked)) {
            if (!userByValue.apply(value).equals(Optional.of(user))) {
                return false;
            }
            checked = value;
        }
        return true;
    }

    @Override
    public Optional<String> principalWith(UnaryOperator<String> settings) {
        return userByValue
                .apply(rules.isPrefixed(key) ? rules.current(key) : settings.apply(key.key()))
                .filter(name -> name.equals(user) || !(name.isEmpty() || name.equals("ANONYMOUS")))
                .map(name -> Acl.USER + name);
    }
}
