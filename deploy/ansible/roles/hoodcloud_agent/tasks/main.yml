- name: Check the variables
  ansible.builtin.assert:
    quiet: true
    that:
      - hoodcloud_gateway | default('') | length > 0
      - hoodcloud_token | default('') | length > 0
      - hoodcloud_fingerprint | default('') | string is match('^([0-9a-f]{64}|public)$')
    fail_msg: Set hoodcloud_gateway, hoodcloud_fingerprint and hoodcloud_token, as `hoodctl join-command --ansible` prints them.

# The same steps as the line from `hoodctl join-command`. The token goes to stdin, so it is in no process's arguments.
- name: Enroll the host
  ansible.builtin.shell:
    cmd: |
      set -eu
      d=$(mktemp -d)
      trap 'rm -rf "$d"' EXIT
      url={{ ('https://' ~ hoodcloud_gateway) | quote }}
      {% if hoodcloud_fingerprint != 'public' %}
      curl -fsS --http1.1 --max-time 120 -k "$url/ca.pem" -o "$d/ca.pem"
      if [ "$(sha256sum <"$d/ca.pem")" != "{{ hoodcloud_fingerprint }}  -" ]; then
        echo "Refused: the server does not match the pinned fingerprint." >&2
        exit 1
      fi
      set -- --cacert "$d/ca.pem" --capath "$d"
      {% endif %}
      curl -fsS --http1.1 --max-time 120 "$@" "$url/join.sh" -o "$d/join.sh"
      sh "$d/join.sh" {{ hoodcloud_agent_arguments | map('quote') | join(' ') }}
    stdin: "{{ hoodcloud_token }}"
  vars:
    hoodcloud_agent_arguments: >-
      {{ ['--no-input']
         + (['--dry-run'] if ansible_check_mode else [])
         + (['--observe'] if hoodcloud_observe | bool else [])
         + (['--name=' ~ hoodcloud_name] if hoodcloud_name else [])
         + (hoodcloud_labels.items() | map('join', '=') | map('regex_replace', '^', '--label=') | list)
         + hoodcloud_enroll_args }}
  register: hoodcloud_agent_result
  check_mode: false
  changed_when: hoodcloud_agent_result.rc == 0 and 'Nothing changed.' not in hoodcloud_agent_result.stdout_lines
  # no_log keeps the token out of Ansible's output and the host's syslog. It hides errors too, so the next task shows them.
  failed_when: false
  no_log: true

- name: Report a refusal
  ansible.builtin.fail:
    msg: "{{ hoodcloud_agent_result.stdout_lines | default([]) + (hoodcloud_agent_result.stderr_lines | default([]) or [hoodcloud_agent_result.msg]) }}"
  when: hoodcloud_agent_result.rc | default(1) != 0

- name: Show what was found
  ansible.builtin.debug:
    msg: "{{ hoodcloud_agent_result.stdout_lines }}"
  when: hoodcloud_agent_result is changed
