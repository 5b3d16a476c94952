package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates the listeners and quorum of a Kafka KRaft file to Flotilla's keys. Kafka's controller listener becomes
 * INTERNAL. The ports that Kafka does not have are at fixed offsets, so that every node derives the same ones.
 */
final class KraftFile {
    /** KRaft requires this key, and Flotilla's own files do not have it. */
    static final String CONTROLLER_LISTENER_NAMES = "controller.listener.names";

    static final String PROTOCOL_MAP = "listener.security.protocol.map";

    /** Whether clients may use an inter-broker listener that is not the only one. Valid only in a Kafka file. */
    static final String INTER_BROKER_CLIENTS = "inter.broker.listener.clients.enable";

    /** Keys that only Kafka has, or whose syntax differs in Kafka. */
    static final List<String> KEYS = List.of(
            CONTROLLER_LISTENER_NAMES,
            PROTOCOL_MAP,
            INTER_BROKER_CLIENTS,
            "inter.broker.listener.name",
            "security.inter.broker.protocol",
            StorageBootstrap.STANDALONE,
            "listeners",
            "advertised.listeners");

    /** Added to a controller's port to derive its Raft port, or to a broker's only port to derive INTERNAL's. */
    static final int PEER_PORT_OFFSET = 1_000;

    /** Added to the INTERNAL port to derive the HTTP port. */
    private static final int HTTP_PORT_OFFSET = 2_000;

    private static final String PLAINTEXT = "PLAINTEXT";
    private static final String SASL_PLAINTEXT = "SASL_PLAINTEXT";
    private static final String WILDCARD = "0.0.0.0";
    private static final String VOTERS = ServerKey.CONTROLLER_QUORUM_VOTERS.key();
    private static final String BOOTSTRAP = ServerKey.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS.key();

    private final Map<String, String> entries;
    private final List<String> notes = new ArrayList<>();
    private final Map<String, Endpoint> kafkaBound;
    private final Map<String, Endpoint> kafkaAdvertised;
    private final Map<String, Endpoint> bound = new LinkedHashMap<>();
    private final Map<String, Endpoint> advertised = new LinkedHashMap<>();
    private final Map<Integer, Endpoint> voters;

    /** Flotilla's name of each client listener, by Kafka's name; empty on a controller-only node. */
    private final Map<String, String> clients = new LinkedHashMap<>();

    private KraftFile(Map<String, String> entries) {
        this.entries = entries;
        this.kafkaBound = listeners(ServerKey.LISTENERS.key(), entries.getOrDefault("listeners", "PLAINTEXT://:9092"));
        this.kafkaAdvertised =
                listeners(ServerKey.ADVERTISED_LISTENERS.key(), text(ServerKey.ADVERTISED_LISTENERS.key()));
        this.voters = parsed(VOTERS, text(VOTERS), VoterList::parse);
    }

    /**
     * Rewrites the entries of a KRaft file in place, and returns notes on the changes. Leaves other files unchanged.
     *
     * @throws IllegalArgumentException with a message that starts with the key at fault
     */
    static List<String> translate(Map<String, String> entries) {
        if (!entries.containsKey(CONTROLLER_LISTENER_NAMES)) {
            return List.of();
        }
        var file = new KraftFile(entries);
        Map<String, String> protocols = file.protocols();
        file.mapListeners(protocols);
        file.mapQuorum();
        String protocolMap = file.protocolMap(protocols);
        file.notes.addAll(new KraftSecurity(entries, protocols, file.clients)
                .translate(mappedProtocols(entries).keySet()));
        KEYS.forEach(entries::remove);
        if (!protocolMap.isEmpty()) {
            file.derive(PROTOCOL_MAP, protocolMap);
        }
        entries.put(ServerKey.LISTENERS.key(), format(file.bound, "://"));
        entries.put(ServerKey.ADVERTISED_LISTENERS.key(), format(file.advertised, "://"));
        return file.notes;
    }

    /** Parses Kafka's listener syntax: names are arbitrary and case-insensitive, and an empty host is a wildcard. */
    static Map<String, Endpoint> listeners(String key, String text) {
        Map<String, Endpoint> listeners = new LinkedHashMap<>();
        for (String listener : list(text)) {
            String[] parts = listener.split("://", 2);
            if (parts.length < 2) {
                throw new IllegalArgumentException(key + ": '" + listener + "' is not NAME://host:port");
            }
            Endpoint endpoint = parsed(key, parts[1].startsWith(":") ? WILDCARD + parts[1] : parts[1], Endpoint::parse);
            if (listeners.put(upper(parts[0]), endpoint) != null) {
                throw new IllegalArgumentException(key + ": listener " + parts[0] + " is listed twice");
            }
        }
        return listeners;
    }

    /** The entries of listener.security.protocol.map. */
    static Map<String, String> mappedProtocols(Map<String, String> entries) {
        Map<String, String> protocols = new TreeMap<>();
        for (String mapping : list(entries.getOrDefault(PROTOCOL_MAP, ""))) {
            String[] parts = upper(mapping).split("\\s*:\\s*", 2);
            protocols.put(parts[0], parts[parts.length - 1]);
        }
        return protocols;
    }

    /** The protocol of each listener that the file uses. */
    private Map<String, String> protocols() {
        Map<String, String> protocols = mappedProtocols(entries);
        Set<String> used = new LinkedHashSet<>(kafkaBound.keySet());
        used.addAll(controllerNames());
        used.addAll(list(upper(text("security.inter.broker.protocol"))));
        Map<String, String> resolved = new LinkedHashMap<>();
        boolean secure = used.stream()
                .anyMatch(name -> protocols.getOrDefault(name, name).matches("SSL|SASL_.*"));
        for (String name : used) {
            boolean plainByDefault = controllerNames().contains(name) && !secure; // as in Kafka
            String protocol = protocols.getOrDefault(name, plainByDefault ? PLAINTEXT : name);
            resolved.put(name, protocol);
            if (!protocol.matches("(SASL_)?(PLAINTEXT|SSL)")) {
                throw new IllegalArgumentException(
                        "listeners: " + name + " is not mapped to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL in "
                                + PROTOCOL_MAP + ", and Flotilla never ignores a security setting");
            }
        }
        for (String name : kafkaAdvertised.keySet()) {
            if (!kafkaBound.containsKey(name) && !controllerNames().contains(name)) {
                throw new IllegalArgumentException(
                        "advertised.listeners contains " + name + ", which is not in listeners");
            }
        }
        return resolved;
    }

    /** Derives the protocol map. The controller and inter-broker listeners become one, so they must agree on TLS. */
    private String protocolMap(Map<String, String> protocols) {
        for (String name : nodeListeners(entries)) {
            if (SASL_PLAINTEXT.equals(protocols.get(name))) {
                throw new IllegalArgumentException("listeners: nodes would connect on " + name
                        + ", which is SASL_PLAINTEXT. They authenticate only with certificates, and "
                        + KraftSecurity.NEVER_IGNORED
                        + "; give the controller and inter-broker listeners TLS, or PLAINTEXT on a private network");
            }
        }
        Set<Boolean> tls = nodeListeners(entries).stream()
                .filter(protocols::containsKey)
                .map(name -> !PLAINTEXT.equals(protocols.get(name)))
                .collect(Collectors.toSet());
        if (tls.size() > 1
                || (!tls.contains(true)
                        && !text("security.inter.broker.protocol").matches("(?i)|PLAINTEXT"))) {
            throw new IllegalArgumentException(
                    "listeners: only one of the controller and inter-broker listeners uses TLS."
                            + " Flotilla has one listener for both, and never ignores a security setting;"
                            + " give both TLS");
        }
        boolean internal = tls.contains(true);
        List<String> mappings = new ArrayList<>();
        clients.forEach((kafkaName, name) -> {
            String protocol = protocols.getOrDefault(kafkaName, PLAINTEXT);
            if (!name.equals(protocol)) {
                mappings.add(name + ":" + protocol);
            }
        });
        if (!internal) {
            checkPlaintextPeers(protocols);
        } else if (clients.isEmpty()) {
            mappings.add("HTTP:SSL");
        }
        if ((clients.size() > 1 || protocols.containsValue(SASL_PLAINTEXT))
                && !protocols.containsKey(ListenerList.HTTP)) {
            // The first client listener's protocol may be too weak for the HTTP listener, or of no use to a scraper.
            Optional.ofNullable(mappedProtocols(entries).get(ListenerList.HTTP))
                    .ifPresent(protocol -> mappings.add("HTTP:" + protocol));
        }
        if (internal) {
            mappings.add("INTERNAL:SSL");
        }
        return String.join(",", mappings);
    }

    /** A plaintext INTERNAL listener gives anyone full access, so this rejects a file that is stricter in Kafka. */
    private void checkPlaintextPeers(Map<String, String> protocols) {
        List<String> secured = clients.keySet().stream()
                .filter(name -> !PLAINTEXT.equals(protocols.get(name)))
                .toList();
        if (!secured.isEmpty() && !kafkaBound.containsKey(interBroker(entries))) {
            throw new IllegalArgumentException("inter.broker.listener.name must name one of listeners: otherwise nodes"
                    + " would bypass " + secured.get(0) + " in plaintext, and " + KraftSecurity.NEVER_IGNORED);
        }
        if (!text(ServerKey.AUTHORIZER_CLASS_NAME.key()).isEmpty()
                && !list(text(ServerKey.SUPER_USERS.key()).replace(';', ',')).contains("User:ANONYMOUS")) {
            String risk = "authorizer.class.name: ACLs do not apply to plaintext controller and inter-broker listeners";
            if (!text(ServerKey.ALLOW_EVERYONE_IF_NO_ACL_FOUND.key()).equalsIgnoreCase("true")) {
                throw new IllegalArgumentException(risk + ", and " + KraftSecurity.NEVER_IGNORED
                        + "; give both TLS, or add User:ANONYMOUS to super.users");
            }
            notes.add(risk + "; give both TLS, or let only nodes reach them");
        }
    }

    /** The names of the listeners on which Kafka's nodes connect to each other. */
    static List<String> nodeListeners(Map<String, String> entries) {
        return list(upper(entries.getOrDefault(CONTROLLER_LISTENER_NAMES, "") + "," + interBroker(entries)));
    }

    /** The name of the listener between brokers. */
    static String interBroker(Map<String, String> entries) {
        return upper(entries.getOrDefault(
                "inter.broker.listener.name", entries.getOrDefault("security.inter.broker.protocol", PLAINTEXT)));
    }

    private void mapListeners(Map<String, String> protocols) {
        List<String> names = new ArrayList<>(kafkaBound.keySet());
        Optional<String> controller =
                controllerNames().stream().filter(names::contains).findFirst();
        names.removeAll(controllerNames());
        String interBroker = interBroker(entries);
        boolean separate = names.size() > 1 && names.contains(interBroker);
        boolean reserved = separate && !interBrokerServesClients(names, protocols, controller.isPresent());
        if (separate) {
            names.remove(interBroker);
        }
        if (separate && !reserved) {
            names.add(interBroker); // last, because the first listener is the default one
        }
        for (String name : names) {
            boolean taken = ListenerList.RESERVED.contains(name)
                    || (separate && name.equals(interBroker) && name.equals(BrokerRegistration.CLIENT_LISTENER));
            clients.put(name, taken ? "KAFKA_" + name : name);
        }
        clients.forEach((kafkaName, name) -> map(kafkaName, name, 0));
        if (controller.isPresent()) {
            map(controller.get(), BrokerRegistration.INTERNAL_LISTENER, 0);
            map(controller.get(), NodeConfig.RAFT_LISTENER, PEER_PORT_OFFSET);
        } else if (separate || !names.isEmpty()) {
            map(
                    separate ? interBroker : names.get(0),
                    BrokerRegistration.INTERNAL_LISTENER,
                    reserved ? 0 : PEER_PORT_OFFSET);
        }
        notes.add("Kafka's listeners " + kafkaBound.keySet() + " become " + format(bound, "://"));
        if (reserved) {
            notes.add("clients cannot use the inter-broker listener " + interBroker + "; point them at " + names.get(0)
                    + ", or set " + INTER_BROKER_CLIENTS + "=true");
        }
        Endpoint internal = bound.get(BrokerRegistration.INTERNAL_LISTENER);
        if (internal != null && !entries.containsKey(ServerKey.HTTP_LISTENER.key())) {
            derive(
                    ServerKey.HTTP_LISTENER.key(),
                    shifted(internal, HTTP_PORT_OFFSET).toString());
        }
    }

    /**
     * As in Kafka it does, except in files with two listeners that 0.2.0 ran with it closed: there, opening it could
     * bypass the other listener's TLS, and would move INTERNAL to another port on a broker-only node.
     */
    private boolean interBrokerServesClients(List<String> names, Map<String, String> protocols, boolean controller) {
        String given = text(INTER_BROKER_CLIENTS);
        if (!given.matches("(?i)|true|false")) {
            throw new IllegalArgumentException(INTER_BROKER_CLIENTS + "=" + given + ": must be true or false");
        }
        Set<String> used = names.stream().map(protocols::get).collect(Collectors.toSet());
        return given.isEmpty()
                ? names.size() > 2 || used.contains(SASL_PLAINTEXT) || (controller && used.equals(Set.of(PLAINTEXT)))
                : Boolean.parseBoolean(given);
    }

    private void map(String kafkaName, String name, int portOffset) {
        Endpoint own = Objects.requireNonNull(kafkaBound.get(kafkaName));
        Endpoint voter = controllerNames().contains(kafkaName) ? voters.get(nodeId()) : null;
        Endpoint published = kafkaAdvertised.getOrDefault(kafkaName, voter == null ? own : voter);
        bound.put(name, shifted(own, portOffset));
        advertised.put(
                name,
                shifted(published.isWildcard() ? new Endpoint(hostName(), published.port()) : published, portOffset));
    }

    /** A controller that is its own only bootstrap server is the whole quorum, as in Kafka's stock file. */
    private void mapQuorum() {
        List<Endpoint> controllers = parsed(BOOTSTRAP, text(BOOTSTRAP), EndpointList::parse);
        Endpoint self = advertised.get(BrokerRegistration.INTERNAL_LISTENER);
        String formatted = text(StorageBootstrap.STANDALONE);
        if (voters.isEmpty()
                && self != null
                && bound.containsKey(NodeConfig.RAFT_LISTENER)
                && (formatted.isEmpty() ? controllers.equals(List.of(self)) : formatted.equals("true"))) {
            voters.put(nodeId(), self);
        }
        if (controllers.isEmpty() && !voters.isEmpty()) {
            controllers = List.copyOf(voters.values());
            derive(BOOTSTRAP, controllers.stream().map(Endpoint::toString).collect(Collectors.joining(",")));
        }
        if (!voters.isEmpty()) {
            voters.replaceAll((id, endpoint) -> shifted(endpoint, PEER_PORT_OFFSET));
            derive(VOTERS, format(voters, "@"));
        }
        if (!entries.containsKey(ServerKey.CLUSTER_ID.key())) {
            String addresses =
                    controllers.stream().map(Endpoint::toString).sorted().collect(Collectors.joining(","));
            String id = StorageBootstrap.clusterId(UUID.nameUUIDFromBytes(addresses.getBytes(StandardCharsets.UTF_8)));
            entries.put(ServerKey.CLUSTER_ID.key(), id);
            notes.add("derived cluster.id=" + id + " from the controllers' addresses; set it before changing them");
        }
    }

    private void derive(String key, String value) {
        entries.put(key, value);
        notes.add("derived " + key + "=" + value);
    }

    private int nodeId() {
        String text = entries.getOrDefault(ServerKey.NODE_ID.key(), "").trim();
        return ServerKey.NODE_ID.defect(text).isEmpty() ? Integer.parseInt(text) : 0; // reported with the other keys
    }

    private List<String> controllerNames() {
        return list(upper(text(CONTROLLER_LISTENER_NAMES)));
    }

    private String text(String key) {
        return entries.getOrDefault(key, "").trim();
    }

    private static Endpoint shifted(Endpoint endpoint, int offset) {
        try {
            return new Endpoint(endpoint.host(), endpoint.port() + offset);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "listeners: Flotilla also needs the port " + offset + " above " + endpoint + "; use a lower one",
                    e);
        }
    }

    /** The host name that Kafka advertises for a listener without a host. */
    static String hostName() {
        try {
            return InetAddress.getLocalHost().getCanonicalHostName();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(
                    "advertised.listeners must be set: this host's name does not resolve", e);
        }
    }

    static <T> T parsed(String key, String text, Function<String, T> parser) {
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(key + ": " + e.getMessage(), e);
        }
    }

    static String format(Map<?, Endpoint> endpoints, String separator) {
        return endpoints.entrySet().stream()
                .map(entry -> entry.getKey() + separator + entry.getValue())
                .collect(Collectors.joining(","));
    }

    private static List<String> list(String text) {
        return Stream.of(text.split(","))
                .map(String::trim)
                .filter(part -> !part.isEmpty())
                .toList();
    }

    private static String upper(String text) {
        return text.trim().toUpperCase(Locale.ROOT);
    }
}
