<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.queencell</groupId>
    <artifactId>queen-cell</artifactId>
    <version>2.0.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>bench</artifactId>
  <name>Queen Cell: benchmarks of the inner parts</name>

  <properties>
    <main.class>org.openjdk.jmh.Main</main.class>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>broker</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>proxy</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>loader</artifactId>
      <scope>compile</scope>
    </dependency>
    <!-- For the embedded PostgreSQL of the engine's benchmark. -->
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>test-support</artifactId>
      <scope>compile</scope>
      <exclusions>
        <exclusion>
          <groupId>org.testcontainers</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jmh</groupId>
      <artifactId>jmh-core</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- Most of what is compiled here is written by JMH's processor: no checks of style. -->
          <compilerArgs combine.self="override"/>
          <annotationProcessorPaths combine.self="override">
            <path>
              <groupId>org.openjdk.jmh</groupId>
              <artifactId>jmh-generator-annprocess</artifactId>
              <version>${jmh.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
