<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n%ex{0}</pattern>
    </encoder>
  </appender>
  <logger name="io.flotilla" level="WARN"/>
  <!-- Disconnects and timeouts, which explain a stall of Kafka's client. -->
  <logger name="org.apache.kafka.clients" level="WARN"/>
  <logger name="org.apache.kafka.clients.NetworkClient" level="INFO"/>
  <root level="ERROR">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
